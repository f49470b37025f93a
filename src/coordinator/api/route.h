// The coordinator's operations. A handler's types determine how the request is parsed, how the
// response is written, and how /openapi.json describes both.
#pragma once

#include <functional>
#include <memory>
#include <stop_token>
#include <string_view>
#include <thread>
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
#include "serving/rest/embedded.h"
#include "serving/rest/json_body.h"
#include "serving/rest/route.h"
#include "wire/json.h"
#include "wire/wire_convert.h"

namespace gradmill::coordinator::web {

using http::stream_of;
using rest::embedded_file;
using rest::json_line;
using rest::json_response;
using rest::kAnyImage;
using rest::kBytes;
using rest::kCsv;
using rest::kJson;
using rest::parse_url;
using rest::wrong_type;

using Service = wire::CoordinatorServiceIf;

/// The state that all handlers share.
struct Backend : CoordinatorParts {
  std::shared_ptr<const rpc::TlsContext> tls;  ///< Null without TLS.
  WaitPlaces waits;
  ByteBudget streams;  ///< One unit per open event stream.
  Gate gate;
  Uploads uploads;
  TableModels models;
  EventFeed events;
  Timeline timeline{};
  ClusterMetrics metrics{};
  LruCache<Digest, formats::ModelFile> plots{16U << 20U};  ///< Model files, reduced to their plots.
  Preparations preparations{};  ///< Last, because its threads use the other members.
};

/// The context of one request to the coordinator.
struct Call : rest::Call {
  Backend& backend;
  Principal principal{};
  const rest::Operation* route = nullptr;  ///< Set before the handler runs.
  http::Fields headers{};                  ///< To add to the response.
  std::string subject{};                   ///< For the audit log.
  /// Follows `subject` in the audit log. If set, even a request that changes nothing is audited.
  mutable std::string bucket_use{};
  mutable std::shared_ptr<std::jthread> hang_up_watcher{};  ///< See abandoned().

  /// Returns a token that is stopped once the client disconnects. Call it after reading the body.
  [[nodiscard]] std::stop_token abandoned() const;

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

using Route = rest::BasicRoute<Call>;
using Routes = std::vector<Route>;

/// Returns the right that an operation requires. The part of its name before a dot must be a rule
/// in the access list.
[[nodiscard]] Right right_of(const rest::Operation& operation);

/// Collects a struct's fields from the path and, depending on the method, the query string or the
/// body. Throws Error(kInvalidInput) or http::HttpError.
[[nodiscard]] nlohmann::ordered_json fields_of(Call& call,
                                               const wire::StructDescription& structure);
/// Scopes the idempotency key `call_id` to the user and the request, so that keys of different
/// clients cannot collide. Throws Error(kInvalidInput).
[[nodiscard]] nlohmann::ordered_json with_own_call_id(const Call& call,
                                                      nlohmann::ordered_json fields);
/// Returns the header that makes a browser save the response as the file `name`.
[[nodiscard]] http::Fields::value_type attachment_header(std::string_view name);
/// Validates a page size. Throws Error(kInvalidInput) unless it is from 1 to 1000.
[[nodiscard]] std::size_t limit_of(std::int32_t limit);

/// Creates an operation that reads its own body. `Request` describes the path and query string.
template <class Request>
[[nodiscard]] Route body_route(std::string_view line,
                               std::string_view id,
                               std::string_view purpose,
                               std::function<http::Response(Call&)> function) {
  return Route(line, id, purpose, std::move(function)).parsing<Request>();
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
[[nodiscard]] Page page_of(std::vector<Item> Page::* list,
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
