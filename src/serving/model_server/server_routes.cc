#include "serving/model_server/server_routes.h"

#include <mutex>

#include "serving/model_server/model_document.h"
#include "serving/rest/inference/routes.h"
#include "serving/rest/static_files.h"
#include "wire/input_convert.h"

namespace gradmill::model_server {
namespace {

wire::ModelColumns served_columns(rest::Call& call, const wire::Nothing& /*request*/) {
  return rest::columns_of(*call.host.find(call.host.champions().front().model));
}

wire::InputStatistics served_inputs(ServerCall& call, const wire::Nothing& /*request*/) {
  if (const std::optional<InputStatistics> inputs = call.state.host.inputs()) {
    return wire::to_wire(*inputs);
  }
  throw Error(ErrorCode::kNotFound, "the server was started with --no-input-monitoring");
}

http::Response scrape(ServerCall& call) {
  rest::MetricFamilies all;
  all.add("build_info", "The version of gradmill.", {{"version", GRADMILL_VERSION}}, 1);
  all.add("reload_failures_total",
          "Number of failed attempts to look for or load another version of the model.",
          {},
          static_cast<double>(call.state.failed_reloads));
  call.state.host.collect(all);
  return {.type = rest::kMetricsType, .body = all.text()};
}

/// The server listens only once the model is loaded, so it is ready whenever it is alive.
http::Response report_health(ServerCall& /*call*/) {
  return {.type = rest::kPlainText, .body = "ok\n"};
}

/// Builds the OpenAPI document once for each version, and once for callers without the token.
class ApiDocuments {
 public:
  http::Response respond(ServerCall& call) {
    const std::lock_guard lock(mutex_);
    const auto described = call.is_authorised ? call.state.host.current() : nullptr;
    std::optional<rest::StaticFile>& file = described ? with_model_ : without_model_;
    if (!file || (described && described != model_.lock())) {
      const std::string text =
          rest::json_response(model_document(call.operations, described.get())).body;
      file = rest::StaticFile(rest::kJson, share_bytes(text));
      model_ = described ? described : model_;
    }
    return (*file)(call);
  }

 private:
  std::mutex mutex_;  // Guards the members below.
  std::weak_ptr<const rest::TableModel> model_;
  std::optional<rest::StaticFile> with_model_;
  std::optional<rest::StaticFile> without_model_;
};

std::vector<ServerRoute> monitoring_routes() {
  const auto as_text = [](ServerRoute route) -> ServerRoute {
    return std::move(route).parsing<wire::Nothing>().returning({"text/plain"});
  };
  return {
      rest::query_route("GET /statistics",
                        "getStatistics",
                        "Compare the inputs and predicted classes with the training rows.",
                        served_inputs),
      as_text({"GET /metrics", "getMetrics", "Get metrics in Prometheus format.", scrape}),
      as_text({"GET /livez", "getHealth.live", "Check liveness.", report_health}),
      as_text({"GET /readyz", "getHealth.ready", "Check readiness.", report_health}),
      as_text({"GET /healthz", "getHealth", "Check readiness (alias of /readyz).", report_health})};
}

}  // namespace

std::vector<ServerRoute> server_routes(const ServerOptions& options) {
  const auto describe_api =
      std::bind_front(&ApiDocuments::respond, std::make_shared<ApiDocuments>());
  std::vector<ServerRoute> routes = {{"GET /openapi.json", "getOpenApi", "", describe_api}};
  const auto add = [&](std::string_view group, const auto& some) {
    for (const auto& given : some) {
      ServerRoute& route = routes.emplace_back(given);
      route.group = group;
      const bool is_public = group.empty() || route.name.starts_with("getHealth");
      route.role = is_public || options.token.empty() ? "" : "viewer";
    }
  };
  add("Predictions",
      rest::Routes{rest::sole_model_route(options.name),
                   rest::query_route("GET /model",
                                     "getModel",
                                     "Get the model's name, version and columns.",
                                     served_columns)});
  add("Monitoring", monitoring_routes());
  add("Cluster API", rest::prediction_routes());
  add("Open Inference Protocol", rest::open_inference_routes());
  add("", rest::static_routes("served.html"));
  return routes;
}

}  // namespace gradmill::model_server
