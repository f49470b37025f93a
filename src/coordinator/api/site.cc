#include "coordinator/api/site.h"

#include <set>

#include <thrift/transport/TTransportException.h>

#include "base/plain_text.h"
#include "coordinator/api/option_fields.h"
#include "coordinator/api/routes/routes.h"
#include "coordinator/api/status.h"
#include "net/rpc/process_setup.h"
#include "wire/diagnostic_convert.h"

namespace gradmill::coordinator::web {
namespace {

/// Matches one path segment against a pattern, and appends the value of a `{name}` to `values`.
bool matches_segment(std::string_view segment, std::string_view pattern, http::Fields& values) {
  if (!pattern.starts_with('{')) {
    return segment == pattern;
  }
  const std::size_t brace = pattern.find('}');
  const std::string_view verb = pattern.substr(brace + 1);
  if (segment.size() <= verb.size() || !segment.ends_with(verb)) {
    return false;
  }
  values.emplace_back(pattern.substr(1, brace - 1),
                      http::percent_decode(segment.substr(0, segment.size() - verb.size())));
  return true;
}

/// Returns the routes with the same number of segments and the same first segment.
std::span<const Route* const> routes_like(std::span<const std::string_view> segments) {
  using Key = std::pair<std::size_t, std::string_view>;
  const auto key_of = [](std::span<const std::string_view> parts) {
    return Key(parts.size(), parts.size() > 2 ? parts[1] : "");
  };
  static const auto index = [&] {
    std::map<Key, std::vector<const Route*>> routes;
    for (const Route& route : all_routes()) {
      routes[key_of(route.segments)].push_back(&route);
    }
    return routes;
  }();
  const auto found = index.find(key_of(segments));
  return found == index.end() ? std::span<const Route* const>() : found->second;
}

const Route& find_route(const http::Request& request,
                        bool is_inference_only,
                        http::Fields& values) {
  // KServe's description of the protocol ends this one path with a slash.
  const std::vector<std::string_view> segments =
      http::split(request.path == "/v2/" ? "/v2" : std::string_view(request.path), '/');
  const std::string_view method =
      request.method == "HEAD" ? "GET" : std::string_view(request.method);
  std::string others;
  for (const Route* const route : routes_like(segments)) {
    if (is_inference_only && !is_inference_route(*route)) {
      continue;
    }
    values.clear();
    if (std::equal(segments.begin(),
                   segments.end(),
                   route->segments.begin(),
                   [&](auto segment, auto pattern) {
                     return matches_segment(segment, pattern, values);
                   })) {
      if (route->method == method) {
        return *route;
      }
      others.append(others.empty() ? "" : ", ").append(route->method);
    }
  }
  if (!others.empty()) {
    throw http::HttpError(
        405, quoted_value(request.path, 200) + " supports only " + others, {{"Allow", others}});
  }
  const char* const remedy = request.path.starts_with("/api/v1/files/")
                                 ? "; write each slash of a file's name as %2F"
                                 : "; see /docs for the API reference";
  throw http::HttpError(404, "no such endpoint: " + quoted_value(request.path, 200) + remedy);
}

/// Converts the current exception to an HTTP error. Rethrows socket errors.
http::HttpError current_http_error() {
  try {
    throw;
  } catch (const http::HttpError& refusal) {
    return refusal;
  } catch (const Error& error) {
    http::HttpError refusal(status_of(error.code()), error.diagnostic().text(field_spelling));
    refusal.cause = error.diagnostic();
    return refusal;
  } catch (const std::bad_alloc&) {
    return {503, "out of memory; try again later"};
  } catch (const apache::thrift::transport::TTransportException&) {
    throw;
  } catch (const std::exception& error) {
    rpc::warn_rate_limited(std::string("a request failed: ") + error.what());
    return {500, "internal error"};
  }
}

class Site final : public http::Handler {
 public:
  Site(const SiteOptions& options,
       std::shared_ptr<const rpc::TlsContext> tls,
       const CoordinatorParts& parts)
      : backend_{parts,
                 WaitPlaces(options.clients_max / 8),
                 ByteBudget(rpc::long_polls_max(options.clients_max), kConnectionAlpha),
                 Gate(options, std::move(tls), parts.accounts),
                 Uploads(parts.files, options.table_bytes_max),
                 TableModels(parts.coordinator, parts.predictor),
                 EventFeed(parts.coordinator)},
        requests_(options.clients_max, kConnectionAlpha) {
    parts.coordinator.add_work_listener(backend_.timeline);
    parts.coordinator.add_work_listener(backend_.metrics);
    parts.predictor.set_listener(backend_.metrics);
  }

  http::Response handle(http::Exchange& exchange) override {
    const http::Request& request = exchange.request();
    backend_.gate.check_source(request);
    if (request.method != "GET" && !request.header("if-match").empty()) {
      throw http::HttpError(
          412,
          "If-Match is not supported, so nothing was changed; for a rollback, use from_version");
    }
    Call call{exchange, backend_};
    const Route& route = find_route(request, backend_.gate.is_inference_only(), call.path_values);
    try {
      call.principal = backend_.gate.identify(request);
      std::shared_ptr<void> permit = admit_request(call);
      if (route.takes_password &&
          http::lower_case(request.header("authorization")).starts_with("basic ")) {
        const wire::LoginRequest given = basic_credentials(request);
        call.subject = given.name;  // For the audit log, if the password is wrong.
        call.principal = backend_.gate.sign_in(request, given.name, given.password);
        call.subject.clear();
      }
      backend_.gate.check_right(call.principal, route.right);
      call.route = &route;
      exchange.set_caller(call.caller());
      http::Response response = route.run(call);
      response.headers.insert(response.headers.end(), call.headers.begin(), call.headers.end());
      response.held = std::move(permit);
      audit(route, call, "");
      return response;
    } catch (...) {
      const http::HttpError refusal = current_http_error();
      if (call.requested_model != nullptr && (refusal.status == 400 || refusal.status == 413)) {
        backend_.metrics.refused(*call.requested_model,
                                 refusal.status);  // The predictor counts other failures.
      }
      // Unauthenticated peers must not flood the log. Only their wrong passwords, which are
      // rate-limited, are audited.
      if (call.principal.role != Role::UNKNOWN || refusal.what() == kWrongPassword) {
        audit(route, call, refusal.what());
      }
      return error_response(request, refusal);
    }
  }

  [[nodiscard]] http::Response error_response(const http::Request& request,
                                              const http::HttpError& refusal) const override {
    return problem_response(request, refusal);
  }

  void stop() override { backend_.preparations.stop(); }

 private:
  /// Limits a caller's requests in flight, because a busy connection is never evicted.
  std::shared_ptr<void> admit_request(const Call& call) {
    const Principal& who = call.principal;
    if (who.user.empty() && who.role != Role::UNKNOWN) {
      return nullptr;  // Without users there are no per-caller limits.
    }
    std::shared_ptr<void> permit = requests_.try_take_one(call.caller());
    if (permit == nullptr) {
      throw http::HttpError(503,
                            "you have too many requests in flight; try again or raise the "
                            "coordinator's --max-http-clients");
    }
    return permit;
  }

  void audit(const Route& route, const Call& call, const std::string& failure) {
    if (route.changes) {
      wire::AuditEntry entry;
      entry.user = call.principal.user;
      entry.address = call.request().peer;
      entry.action = route.name;
      entry.subject = call.subject.empty() && !call.path_values.empty()
                          ? call.path_values.front().second
                          : call.subject;
      entry.failure = failure;
      const bool is_cheap = !failure.empty() || role_with(route.right) <= Role::VIEWER;
      if (!is_cheap || admit(entry)) {
        backend_.audit.add(std::move(entry));
      }
    }
  }

  /// Rate-limits the audit entries for failures and for viewers' actions, so that they cannot evict
  /// real changes. Marks the last entry that it admits in an hour.
  bool admit(wire::AuditEntry& entry) {
    constexpr int kInAnHour = 200;
    // Attempts on unknown names must not hide attempts on a real user's password.
    const std::string& meant = entry.subject.empty() ? entry.user : entry.subject;
    const bool is_guess = entry.failure == kWrongPassword && backend_.accounts.has_user(meant);
    const std::pair<std::string, std::string> kind =
        is_guess ? std::pair(meant, entry.failure)
                 : std::pair(entry.user, entry.failure.empty() ? entry.action : "");
    const std::lock_guard lock(mutex_);
    if (const TimePoint now = TimePoint::clock::now(); now >= hour_ends_) {
      hour_ends_ = now + std::chrono::hours(1);
      cheap_entries_.clear();
    }
    const int count = ++cheap_entries_[kind];
    if (count == kInAnHour) {
      entry.action += " (further ones of this hour are left out)";
    }
    return count <= kInAnHour;
  }

  Backend backend_;
  ByteBudget requests_;  // One unit per request in flight.
  std::mutex mutex_;     // Guards the members below.
  TimePoint hour_ends_{};
  // By user and action. Wrong passwords count as one action, and other failures as another.
  std::map<std::pair<std::string, std::string>, int> cheap_entries_;
};

}  // namespace

http::Response problem_response(const http::Request& request, const http::HttpError& error) {
  wire::Problem problem;
  problem.title = http::reason_phrase(error.status);
  problem.status = error.status;
  problem.detail = plain_line(error.what());
  if (!error.cause.code.empty()) {
    problem.__set_diagnostic(wire::to_wire(error.cause));
  }
  const bool is_inference = is_open_inference(request.path);
  http::Response response = json_response(
      is_inference ? nlohmann::ordered_json{{"error", problem.detail}} : wire::to_json(problem));
  response.status = error.status;
  response.type = is_inference ? kJson : kProblemJson;
  response.headers = error.headers;
  if (error.status == 401) {
    response.headers.emplace_back("WWW-Authenticate", "Bearer");
  } else if (error.status == 503) {
    response.headers.emplace_back("Retry-After", "1");
  }
  return response;
}

const Routes& all_routes() {
  static const Routes all = [] {
    Routes routes;
    const auto add = [&](std::string_view group, Routes some) {
      for (Route& route : some) {
        route.group = group;
        routes.push_back(std::move(route));
      }
    };
    add("Predictions", prediction_routes());
    add("Files", file_routes());
    add("Data", data_routes());
    add("Jobs", job_routes());
    add("Jobs", job_item_routes());
    add("Jobs", job_table_routes());
    add("Models", model_routes());
    add("Evaluation", evaluation_routes());
    add("Pretrained models", pretrained_routes());
    add("Nodes and faults", node_routes());
    add("Users", user_routes());
    add("Join tokens", credential_routes());
    add("Monitoring", monitoring_routes());
    add("Open Inference Protocol", open_inference_routes());
    add("", page_routes());
    return routes;
  }();
  return all;
}

bool is_inference_route(const Route& route) {
  static const std::set<std::string_view> paths = {"/",
                                                   "/api/v1/predictions",
                                                   "/docs",
                                                   "/docs.js",
                                                   "/healthz",
                                                   "/icon.svg",
                                                   "/livez",
                                                   "/metrics",
                                                   "/openapi.json",
                                                   "/readyz",
                                                   "/swagger-ui.css",
                                                   "/swagger-ui.js"};
  return is_open_inference(route.path) || paths.contains(route.path);
}

std::unique_ptr<http::Handler> make_site(const SiteOptions& options,
                                         std::shared_ptr<const rpc::TlsContext> tls,
                                         const CoordinatorParts& parts) {
  return std::make_unique<Site>(options, std::move(tls), parts);
}

}  // namespace gradmill::coordinator::web
