#include "coordinator/api/routes/site.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include "coordinator/api/routes/routes.h"
#include "serving/rest/inference/routes.h"
#include "serving/rest/router.h"
#include "serving/rest/static_files.h"
#include "serving/rest/status.h"

namespace gradmill::coordinator::web {
namespace {

class Site final : public http::Handler {
 public:
  Site(const SiteOptions& options,
       std::shared_ptr<const rpc::TlsContext> tls,
       const CoordinatorParts& parts)
      : backend_{parts,
                 tls,
                 WaitPlaces(options.clients_max / 8),
                 ByteBudget(rpc::long_polls_max(options.clients_max), kConnectionAlpha),
                 Gate(options, std::move(tls), parts.accounts),
                 Uploads(parts.files, options.table_bytes_max),
                 TableModels(parts.coordinator, parts.predictor, backend_.uploads),
                 EventFeed(parts.coordinator)},
        requests_(options.clients_max, kConnectionAlpha) {
    std::ranges::transform(all_routes(), std::back_inserter(rights_), right_of);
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
    Call call{{exchange, backend_.models}, backend_};
    const std::string_view remedy = request.path.starts_with("/api/v1/files/")
                                        ? "write each slash of a file's name as %2F"
                                        : rest::kSeeDocs;
    const std::size_t index = router_.find(request, call.path_values, remedy);
    const Route& route = all_routes()[index];
    try {
      call.principal = backend_.gate.identify(request);
      call.user = call.principal.user;
      std::shared_ptr<void> permit = admit_request(call);
      if (route.takes_password &&
          http::lower_case(request.header("authorization")).starts_with("basic ")) {
        const wire::LoginRequest given = basic_credentials(request);
        call.subject = given.name;  // For the audit log, if the password is wrong.
        call.principal = backend_.gate.sign_in(request, given.name, given.password);
        call.user = call.principal.user;
        call.subject.clear();
      }
      backend_.gate.check_right(call.principal, rights_[index]);
      call.route = &route;
      exchange.set_caller(call.caller());
      http::Response response = route.run(call);
      response.headers.insert(response.headers.end(), call.headers.begin(), call.headers.end());
      response.held = std::move(permit);
      if (route.changes || !call.bucket_use.empty()) {
        backend_.audit.add(audit_entry(route, call), right_of(route));
      }
      return response;
    } catch (...) {
      const http::HttpError refusal = rest::current_http_error();
      if (call.requested_model != nullptr && (refusal.status == 400 || refusal.status == 413)) {
        backend_.metrics.refused(*call.requested_model,
                                 refusal.status);  // The predictor counts other failures.
      }
      audit_failure(route, call, refusal);
      return error_response(request, refusal);
    }
  }

  [[nodiscard]] http::Response error_response(const http::Request& request,
                                              const http::HttpError& refusal) const override {
    return rest::problem_response(request, refusal);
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

  static wire::AuditEntry audit_entry(const Route& route, const Call& call) {
    wire::AuditEntry entry;
    entry.user = call.principal.user;
    entry.credential = call.principal.by_api_token ? call.principal.token_id : "";
    entry.address = call.request().peer;
    entry.action = route.name;
    entry.subject = call.subject.empty() && !call.path_values.empty()
                        ? call.path_values.front().second
                        : call.subject;
    entry.subject += call.bucket_use;
    return entry;
  }

  void audit_failure(const Route& route, const Call& call, const http::HttpError& error) {
    const bool is_anonymous = call.principal.role == Role::UNKNOWN;
    const bool is_refused = error.status == 401 || error.status == 403;
    if (is_anonymous && (is_refused || error.status == 429)) {
      backend_.audit.count_anonymous_refusal();
    }
    wire::AuditEntry entry = audit_entry(route, call);
    entry.failure = error.what();
    if (!is_anonymous && (route.changes || is_refused)) {
      backend_.audit.add(std::move(entry), right_of(route));
    } else if (entry.failure == kWrongPassword && backend_.accounts.has_user(call.subject)) {
      backend_.audit.add_wrong_password(std::move(entry), call.subject);
    }
  }

  const rest::Router router_{rest::Operations(all_routes().begin(), all_routes().end())};
  std::vector<Right> rights_;  // Of each route.
  Backend backend_;
  ByteBudget requests_;  // One unit per request in flight.
};

}  // namespace

const Routes& all_routes() {
  static const Routes all = [] {
    Routes routes;
    const auto add = [&](std::string_view group, const auto& some) {
      for (const auto& given : some) {
        Route& route = routes.emplace_back(given);
        route.group = group;
        if (const Right right = right_of(route); right != Right::kNone) {
          route.role = wire::enum_name(role_with(right));
        }
      }
    };
    add("Predictions", rest::prediction_routes());
    add("Predictions", job_prediction_routes());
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
    add("Open Inference Protocol", rest::open_inference_routes());
    add("", rest::static_routes("index.html"));
    add("", page_routes());
    return routes;
  }();
  return all;
}

std::unique_ptr<http::Handler> make_site(const SiteOptions& options,
                                         std::shared_ptr<const rpc::TlsContext> tls,
                                         const CoordinatorParts& parts) {
  return std::make_unique<Site>(options, std::move(tls), parts);
}

}  // namespace gradmill::coordinator::web
