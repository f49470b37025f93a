// An operation of an HTTP API, with the documentation from which /openapi.json is generated.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>
#include <wire/web_types.h>

#include "net/http/exchange.h"
#include "protocol/prediction.h"
#include "wire/json.h"

namespace gradmill::rest {

inline constexpr std::string_view kJson = "application/json";
inline constexpr std::string_view kProblemJson = "application/problem+json";
inline constexpr std::string_view kCsv = "text/csv";
inline constexpr std::string_view kBytes = "application/octet-stream";
inline constexpr std::string_view kAnyImage = "image/*";
inline constexpr std::string_view kMultipart = "multipart/form-data";
inline constexpr std::string_view kPlainText = "text/plain; charset=utf-8";

class ModelHost;

/// The context of one request.
struct Call {
  http::Exchange& exchange;
  ModelHost& host;
  http::Fields path_values{};  ///< The value of each `{name}` in the path.
  std::string user{};          ///< Empty for an anonymous caller.
  std::shared_ptr<const ServedModel> requested_model{};  ///< For counting rejected predictions.

  [[nodiscard]] const http::Request& request() const { return exchange.request(); }
  /// Returns the key for per-caller limits: the user name, or else the address.
  [[nodiscard]] std::string caller() const { return user.empty() ? '@' + request().peer : user; }
};

/// A body that is not an IDL struct.
struct Content {
  std::string_view type;
  std::string_view schema{};  ///< A name in schemas.json; empty for bytes or text.
};

/// The address and documentation of an operation. All string views refer to literals.
struct Operation {
  /// `line` is "METHOD /path/{field}".
  Operation(std::string_view line, std::string_view id, std::string_view purpose);

  std::string_view method;
  std::string_view path;
  std::string_view name;
  std::string_view summary;
  std::string_view group;  ///< The OpenAPI tag; empty if it is not part of the API.
  std::string role;        ///< The role that it requires; empty if it needs no authentication.
  bool changes;            ///< Whether it modifies state and is therefore audited.
  bool takes_password = false;

  const wire::StructDescription* request = nullptr;
  nlohmann::ordered_json defaults;  ///< The default values of the request's fields.
  const wire::StructDescription* response = nullptr;
  std::vector<Content> takes;  ///< If any, the fields of the request are in the query.
  std::vector<Content> gives;
  std::vector<int> failures;
  std::vector<std::string_view> needs;
};

using Operations = std::vector<Operation>;

/// An operation and its handler. `Context` is Call, or a server's subclass of it.
template <class Context>
struct BasicRoute : Operation {
  BasicRoute(std::string_view line,
             std::string_view id,
             std::string_view purpose,
             std::function<http::Response(Context&)> function)
      : Operation(line, id, purpose), run(std::move(function)) {}
  /// Adopts a route whose handler needs only a base class of `Context`.
  template <class Base>
  explicit BasicRoute(const BasicRoute<Base>& shared)
      : Operation(static_cast<const Operation&>(shared)), run(shared.run) {}

  /// Documents the fields of the request, which are those of an IDL struct.
  template <class Request>
  BasicRoute&& parsing() && {
    request = &wire::describe<Request>();
    defaults = wire::to_json(Request());
    return std::move(*this);
  }
  /// Documents a type of request body.
  BasicRoute&& taking(Content content) && {
    takes.push_back(content);
    return std::move(*this);
  }
  /// Documents a type of response body.
  BasicRoute&& returning(Content content) && {
    gives.push_back(content);
    return std::move(*this);
  }
  /// Documents an error status beyond those implied by the path, body and permission.
  BasicRoute&& failing(int status) && {
    failures.push_back(status);
    return std::move(*this);
  }
  /// Makes a field of the body required.
  BasicRoute&& needing(std::string_view field) && {
    needs.push_back(field);
    return std::move(*this);
  }
  /// Marks an operation other than GET as read-only.
  BasicRoute&& reading() && {
    changes = false;
    return std::move(*this);
  }
  /// Also accepts Basic authentication.
  BasicRoute&& by_password() && {
    takes_password = true;
    return std::move(*this);
  }

  std::function<http::Response(Context&)> run;
};

using Route = BasicRoute<Call>;
using Routes = std::vector<Route>;

/// Returns whether this method takes its parameters in the query string instead of a body.
[[nodiscard]] inline bool has_query(std::string_view method) {
  return method == "GET" || method == "HEAD" || method == "DELETE";
}

/// Collects a struct's fields from the path and the query string. Throws Error(kInvalidInput).
[[nodiscard]] nlohmann::ordered_json fields_in_url(const Call& call,
                                                   const wire::StructDescription& structure);
/// Returns a successful response with this body.
[[nodiscard]] http::Response json_response(const nlohmann::ordered_json& json);
/// Returns the 415 error for a request whose Content-Type should be `wanted`.
[[nodiscard]] http::HttpError wrong_type(const http::Request& request, std::string_view wanted);
/// Throws Error(kInvalidInput) if the request has a body, or a query string, that its method does
/// not use. A misplaced parameter must not be ignored, because it may restrict a deletion.
void check_parameter_place(const http::Request& request);

/// Returns whether a path belongs to the Open Inference Protocol, which has its own error format.
[[nodiscard]] inline bool is_open_inference(std::string_view path) {
  return path == "/v2" || path.starts_with("/v2/");
}

/// Parses a struct from the path and the query string.
template <class Request>
[[nodiscard]] Request parse_url(const Call& call) {
  return wire::from_json<Request>(fields_in_url(call, wire::describe<Request>()));
}

/// Creates a GET operation whose request and response are IDL structs.
template <class Response, class ServerCall, class Request>
[[nodiscard]] BasicRoute<ServerCall> query_route(std::string_view line,
                                                 std::string_view id,
                                                 std::string_view purpose,
                                                 Response (*function)(ServerCall&,
                                                                      const Request&)) {
  BasicRoute<ServerCall> route(line, id, purpose, [function](ServerCall& call) {
    check_parameter_place(call.request());
    return json_response(wire::to_json(function(call, parse_url<Request>(call))));
  });
  route.response = &wire::describe<Response>();
  return std::move(route).template parsing<Request>();
}

}  // namespace gradmill::rest
