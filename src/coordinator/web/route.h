// An operation of the HTTP API. The types of its function say how requests are read, how answers
// are written, and what /openapi.json tells of both.
#pragma once

#include <functional>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>
#include <wire/CoordinatorService.h>
#include <wire/web_types.h>

#include "base/fair_places.h"
#include "base/keyed_lines.h"
#include "coordinator/adapter/coordinator_handler.h"
#include "coordinator/web/gate.h"
#include "coordinator/web/live/event_feed.h"
#include "coordinator/web/live/metrics.h"
#include "coordinator/web/live/timeline.h"
#include "coordinator/web/table_models.h"
#include "coordinator/web/uploads.h"
#include "http/connection.h"
#include "wire/json.h"
#include "wire/wire_convert.h"

namespace gradmill::coordinator::web {

inline constexpr std::string_view kJson = "application/json";
inline constexpr std::string_view kProblemJson = "application/problem+json";
inline constexpr std::string_view kCsv = "text/csv";
inline constexpr std::string_view kBytes = "application/octet-stream";

using Service = wire::CoordinatorServiceIf;

/// What operations work on.
struct Backend : CoordinatorParts {
  WaitPlaces waits;
  FairPlaces streams;
  Gate gate;
  Uploads uploads;
  TableModels models;
  EventFeed events;
  Timeline timeline{};
  ClusterMetrics metrics{};
  KeyedLines<std::pair<std::string, std::string_view>> questions{};  ///< By caller and path.
};

struct Route;

/// A request on its way through an operation.
struct Call {
  http::Exchange& exchange;
  Backend& backend;
  http::Fields path_values{};  ///< What stands for each `{name}`.
  Principal principal{};
  const Route* route = nullptr;                      ///< Before it runs.
  http::Fields headers{};                            ///< To add to the response.
  std::string subject{};                             ///< For the audit log.
  std::shared_ptr<const ServedModel> asked_model{};  ///< For predictions; its refusals are counted.

  [[nodiscard]] const http::Request& request() const { return exchange.request(); }
  /// By whom shares go: the user, or else the address.
  [[nodiscard]] std::string caller() const {
    return principal.user.empty() ? '@' + request().peer : principal.user;
  }

  /// The whole body of a change. Then as check_right().
  [[nodiscard]] std::string read_change(std::uint64_t bytes_max);

  /// A caller's GETs of one operation are answered one after the other, so that a crowd of them
  /// takes one processor, and the memory of one. Null for other requests, and for those that
  /// strangers may make, which cost next to nothing. Throws http::HttpError if the wait is too
  /// long.
  [[nodiscard]] std::shared_ptr<void> await_turn() const;

  /// Refuses a caller who has lost the right while the body was held back.
  void check_right() const;
  /// Throws Error(kInvalidInput) for a field that the route needs and these lack.
  void check_needs(const nlohmann::ordered_json& fields) const;

  /// Makes a call of the IDL as a client of the Thrift port would. Throws Error.
  template <class Response, class Request>
  [[nodiscard]] Response ask(void (Service::*method)(Response&, const Request&),
                             const Request& with) const {
    Response response;
    serve([&](Service& service) { (service.*method)(response, with); });
    return response;
  }
  void serve(const std::function<void(Service&)>& call) const;
};

/// A body that is no struct of the IDL.
struct Content {
  std::string_view type;
  std::string_view schema{};  ///< In schemas.json; empty: bytes or text.
};

/// All texts are constants.
struct Route {
  /// `line` is "METHOD /path/{field}". Up to a dot, `id` is a row of the table of calls, which says
  /// who may.
  Route(std::string_view line,
        std::string_view id,
        std::string_view purpose,
        std::function<http::Response(Call&)> function);

  // What the types of its function do not tell.
  Route&& taking(Content content) &&;
  Route&& giving(Content content) &&;
  /// A status besides those that follow from its path, its body and its right.
  Route&& failing(int status) &&;
  /// A field of its body that may not be left out.
  [[nodiscard]] Route&& needing(std::string_view field) &&;
  /// It is no GET, and yet changes nothing.
  Route&& reading() &&;
  /// It may wait for news, nodes or work that others share, and has a turn only to write its
  /// struct.
  Route&& waiting() &&;
  /// It also takes Basic authentication.
  Route&& by_password() &&;

  std::string_view method;
  std::string_view path;
  std::vector<std::string_view> segments;
  std::string_view name;
  std::string_view summary;
  std::string_view group;  ///< Empty: no part of the API.
  Right right;
  bool changes;  ///< So that it is audited.
  bool takes_password = false;
  bool waits = false;
  std::function<http::Response(Call&)> run;

  const wire::StructDescription* request = nullptr;
  nlohmann::ordered_json defaults;  ///< Of its fields.
  const wire::StructDescription* response = nullptr;
  std::vector<Content> takes;  ///< If any, the fields of the request are in the query.
  std::vector<Content> gives;
  std::vector<int> failures;
  std::vector<std::string_view> needs;
};

using Routes = std::vector<Route>;

/// Whether requests by this method have their fields in the query, and no body.
[[nodiscard]] inline bool has_query(std::string_view method) {
  return method == "GET" || method == "HEAD" || method == "DELETE";
}

/// What the path and the query say of a struct. Throws Error(kInvalidInput).
[[nodiscard]] nlohmann::ordered_json fields_in_address(const Call& call,
                                                       const wire::StructDescription& structure);
/// As fields_in_address(), but with the body in place of the query if the method has one. Also
/// throws http::HttpError.
[[nodiscard]] nlohmann::ordered_json fields_of(Call& call,
                                               const wire::StructDescription& structure);
/// People choose a `call_id`, and cannot know those of others. So it is replaced by one that is the
/// same only for the same request of the same user. Throws Error(kInvalidInput).
[[nodiscard]] nlohmann::ordered_json with_own_call_id(const Call& call,
                                                      nlohmann::ordered_json fields);
[[nodiscard]] http::Response json_response(const nlohmann::ordered_json& json);
/// The 415 of a request that should have had `wanted`.
[[nodiscard]] http::HttpError wrong_type(const http::Request& request, std::string_view wanted);
/// Throws Error(kInvalidInput) unless it is from 1 to 1000.
[[nodiscard]] std::size_t limit_of(std::int32_t limit);

/// The struct that the path and the query make.
template <class Request>
[[nodiscard]] Request in_address(const Call& call) {
  return wire::from_json<Request>(fields_in_address(call, wire::describe<Request>()));
}

/// An operation that reads the body itself; `Request` has the fields of its path and query.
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

/// What both forms of route() make.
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
    std::shared_ptr<void> turn = call.route->waits ? nullptr : call.await_turn();
    const auto as_json = [&](const auto& answer) {
      if (call.route->waits) {
        turn = call.await_turn();
      }
      return json_response(wire::to_json(answer));
    };
    if constexpr (std::is_member_function_pointer_v<Function>) {
      return as_json(call.ask(function, request));
    } else if constexpr (kIsRaw) {
      return function(call, request);
    } else {
      return as_json(function(call, request));
    }
  });
  if constexpr (!kIsRaw) {
    route.response = &wire::describe<Response>();
  }
  return route;
}

/// An operation that is a call of the IDL as it is.
template <class Response, class Request>
[[nodiscard]] Route route(std::string_view line,
                          std::string_view id,
                          std::string_view purpose,
                          void (Service::*method)(Response&, const Request&)) {
  return typed_route<Response, Request>(line, id, purpose, method);
}

/// One that takes a struct of the IDL, and returns another or a whole http::Response.
template <class Response, class Request>
[[nodiscard]] Route route(std::string_view line,
                          std::string_view id,
                          std::string_view purpose,
                          Response (*function)(Call&, const Request&)) {
  return typed_route<Response, Request>(line, id, purpose, function);
}

/// Puts into `list` of a page those of `all` whose `key` comes next behind the request's cursor.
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

/// A key by which larger numbers, from 0 on, come first.
[[nodiscard]] inline std::string descending(std::int64_t number) {
  return std::to_string(INT64_MAX - number);
}

}  // namespace gradmill::coordinator::web
