// An operation of the HTTP API. Its handler's types determine how the request is parsed, how the
// response is written, and how /openapi.json describes both.
#pragma once

#include <functional>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>
#include <wire/CoordinatorService.h>
#include <wire/web_types.h>

#include "base/byte_budget.h"
#include "coordinator/adapter/coordinator_handler.h"
#include "coordinator/api/gate.h"
#include "coordinator/api/live/event_feed.h"
#include "coordinator/api/live/metrics.h"
#include "coordinator/api/live/timeline.h"
#include "coordinator/api/preparations.h"
#include "coordinator/api/table_models.h"
#include "coordinator/api/uploads.h"
#include "net/http/connection.h"
#include "wire/json.h"
#include "wire/wire_convert.h"

namespace gradmill::coordinator::web {

inline constexpr std::string_view kJson = "application/json";
inline constexpr std::string_view kProblemJson = "application/problem+json";
inline constexpr std::string_view kCsv = "text/csv";
inline constexpr std::string_view kBytes = "application/octet-stream";
inline constexpr std::string_view kAnyImage = "image/*";

using Service = wire::CoordinatorServiceIf;

/// The state that all handlers share.
struct Backend : CoordinatorParts {
  WaitPlaces waits;
  ByteBudget streams;  ///< One unit per open event stream.
  Gate gate;
  Uploads uploads;
  TableModels models;
  EventFeed events;
  Timeline timeline{};
  ClusterMetrics metrics{};
  LruCache<Digest, wire::ModelImportance> importances{256};  ///< By job digest; each has size 1.
  Preparations preparations{};  ///< Last, because its threads use the other members.
};

struct Route;

/// The context of one request.
struct Call {
  http::Exchange& exchange;
  Backend& backend;
  http::Fields path_values{};  ///< The value of each `{name}` in the path.
  Principal principal{};
  const Route* route = nullptr;                          ///< Set before the handler runs.
  http::Fields headers{};                                ///< To add to the response.
  std::string subject{};                                 ///< For the audit log.
  std::shared_ptr<const ServedModel> requested_model{};  ///< For counting rejected predictions.

  [[nodiscard]] const http::Request& request() const { return exchange.request(); }
  /// Returns the key for per-caller limits: the user name, or else the address.
  [[nodiscard]] std::string caller() const {
    return principal.user.empty() ? '@' + request().peer : principal.user;
  }

  /// Reads the body of a modifying request, then calls check_right().
  [[nodiscard]] std::string read_change(std::uint64_t bytes_max);

  /// Authorises the caller again, who may have lost access while sending the body.
  void check_right() const;
  /// Throws Error(kInvalidInput) if a required field is absent.
  void check_needs(const nlohmann::ordered_json& fields) const;

  /// Calls the Thrift handler directly. Throws Error.
  template <class Response, class Request>
  [[nodiscard]] Response invoke(void (Service::*method)(Response&, const Request&),
                                const Request& with) const {
    Response response;
    serve([&](Service& service) { (service.*method)(response, with); });
    return response;
  }
  void serve(const std::function<void(Service&)>& call) const;
};

/// A body that is not an IDL struct.
struct Content {
  std::string_view type;
  std::string_view schema{};  ///< A name in schemas.json; empty for bytes or text.
};

/// An operation and its documentation. All string views refer to literals.
struct Route {
  /// `line` is "METHOD /path/{field}". The part of `id` before a dot names a rule in the access
  /// list.
  Route(std::string_view line,
        std::string_view id,
        std::string_view purpose,
        std::function<http::Response(Call&)> function);

  // These builders add what the handler's types do not express.
  Route&& taking(Content content) &&;
  Route&& returning(Content content) &&;
  /// Documents an error status beyond those implied by the path, body and permission.
  Route&& failing(int status) &&;
  /// Makes a field of the body required.
  [[nodiscard]] Route&& needing(std::string_view field) &&;
  /// Marks an operation other than GET as read-only.
  Route&& reading() &&;
  /// Also accepts Basic authentication.
  Route&& by_password() &&;

  std::string_view method;
  std::string_view path;
  std::vector<std::string_view> segments;
  std::string_view name;
  std::string_view summary;
  std::string_view group;  ///< The OpenAPI tag; empty if it is not part of the API.
  Right right;
  bool changes;  ///< Whether it modifies state and is therefore audited.
  bool takes_password = false;
  std::function<http::Response(Call&)> run;

  const wire::StructDescription* request = nullptr;
  nlohmann::ordered_json defaults;  ///< The default values of the request's fields.
  const wire::StructDescription* response = nullptr;
  std::vector<Content> takes;  ///< If any, the fields of the request are in the query.
  std::vector<Content> gives;
  std::vector<int> failures;
  std::vector<std::string_view> needs;
};

using Routes = std::vector<Route>;

/// Returns whether this method takes its parameters in the query string instead of a body.
[[nodiscard]] inline bool has_query(std::string_view method) {
  return method == "GET" || method == "HEAD" || method == "DELETE";
}

/// Collects a struct's fields from the path and the query string. Throws Error(kInvalidInput).
[[nodiscard]] nlohmann::ordered_json fields_in_url(const Call& call,
                                                   const wire::StructDescription& structure);
/// Collects a struct's fields from the path and, depending on the method, the query string or the
/// body. Throws Error(kInvalidInput) or http::HttpError.
[[nodiscard]] nlohmann::ordered_json fields_of(Call& call,
                                               const wire::StructDescription& structure);
/// Scopes the idempotency key `call_id` to the user and the request, so that keys of different
/// clients cannot collide. Throws Error(kInvalidInput).
[[nodiscard]] nlohmann::ordered_json with_own_call_id(const Call& call,
                                                      nlohmann::ordered_json fields);
[[nodiscard]] http::Response json_response(const nlohmann::ordered_json& json);
/// Returns a response body that sends `bytes` without copying them.
[[nodiscard]] http::BodySource stream_of(const SharedBytes& bytes);
/// Returns the header that makes a browser save the response as the file `name`.
[[nodiscard]] http::Fields::value_type attachment_header(std::string_view name);
/// Returns the 415 error for a request whose Content-Type should be `wanted`.
[[nodiscard]] http::HttpError wrong_type(const http::Request& request, std::string_view wanted);
/// Validates a page size. Throws Error(kInvalidInput) unless it is from 1 to 1000.
[[nodiscard]] std::size_t limit_of(std::int32_t limit);

/// Parses a struct from the path and the query string.
template <class Request>
[[nodiscard]] Request parse_url(const Call& call) {
  return wire::from_json<Request>(fields_in_url(call, wire::describe<Request>()));
}

/// Creates an operation that reads its own body. `Request` describes the path and query string.
template <class Request>
[[nodiscard]] Route body_route(std::string_view line,
                               std::string_view id,
                               std::string_view purpose,
                               std::function<http::Response(Call&)> function) {
  Route route(line, id, purpose, std::move(function));
  route.request = &wire::describe<Request>();
  route.defaults = wire::to_json(Request());
  return route;
}

/// Implements both overloads of route().
template <class Response, class Request, class Function>
[[nodiscard]] Route typed_route(std::string_view line,
                                std::string_view id,
                                std::string_view purpose,
                                Function function) {
  constexpr bool kIsRaw = std::is_same_v<Response, http::Response>;
  Route route = body_route<Request>(line, id, purpose, [function](Call& call) {
    const nlohmann::ordered_json fields = fields_of(call, wire::describe<Request>());
    const auto request = wire::from_json<Request>(with_own_call_id(call, fields));
    call.check_needs(fields);
    call.subject = subject_of(request);
    if constexpr (std::is_member_function_pointer_v<Function>) {
      return json_response(wire::to_json(call.invoke(function, request)));
    } else if constexpr (kIsRaw) {
      return function(call, request);
    } else {
      return json_response(wire::to_json(function(call, request)));
    }
  });
  if constexpr (!kIsRaw) {
    route.response = &wire::describe<Response>();
  }
  return route;
}

/// Creates an operation that forwards to a Thrift method.
template <class Response, class Request>
[[nodiscard]] Route route(std::string_view line,
                          std::string_view id,
                          std::string_view purpose,
                          void (Service::*method)(Response&, const Request&)) {
  return typed_route<Response, Request>(line, id, purpose, method);
}

/// Creates an operation that takes an IDL struct and returns a struct or an http::Response.
template <class Response, class Request>
[[nodiscard]] Route route(std::string_view line,
                          std::string_view id,
                          std::string_view purpose,
                          Response (*function)(Call&, const Request&)) {
  return typed_route<Response, Request>(line, id, purpose, function);
}

/// Returns a page whose `list` has the items that follow the request's cursor in `key` order.
template <class Page, class Item, class Request, class Key>
[[nodiscard]] Page page_of(std::vector<Item> Page::*list,
                           const std::vector<Item>& all,
                           const Request& request,
                           const Key& key) {
  const std::size_t limit = limit_of(request.limit);
  std::map<std::string, std::size_t> places;
  for (std::size_t n = 0; n < all.size(); ++n) {
    places.emplace(std::invoke(key, all[n]), n);
  }
  Page page;
  auto next = places.upper_bound(request.cursor);
  for (; next != places.end() && (page.*list).size() < limit; ++next) {
    (page.*list).push_back(all[next->second]);
  }
  if (next != places.end()) {
    page.__set_next_cursor(std::prev(next)->first);
  }
  return page;
}

/// Returns a key that sorts non-negative numbers in descending order.
[[nodiscard]] inline std::string descending(std::int64_t number) {
  return std::to_string(INT64_MAX - number);
}

}  // namespace gradmill::coordinator::web
