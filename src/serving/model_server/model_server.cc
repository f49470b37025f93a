#include "serving/model_server/model_server.h"

#include <cmath>
#include <mutex>
#include <utility>

#include "base/digest.h"
#include "base/event_log.h"
#include "base/out_of_memory.h"
#include "net/http/connection.h"
#include "serving/model_server/server_routes.h"
#include "serving/rest/router.h"
#include "serving/rest/source_check.h"
#include "serving/rest/status.h"

namespace gradmill::model_server {
namespace {

/// Leaves out the query string and the headers, which may hold secrets.
void log_request(const http::Request& request, const http::Response& response, Duration time) {
  log_event({.event = "request",
             .fields = {{"client", request.peer},
                        {"method", request.method},
                        {"path", request.path.substr(0, 200)},
                        {"status", response.status},
                        {"bytes", response.body_bytes()},
                        {"ms", std::round(to_seconds(time) * 1e6) / 1e3}}});
}

http::Response preflight_response() {
  return {.headers = {{"Access-Control-Allow-Methods", "GET, POST"},
                      {"Access-Control-Allow-Headers", "Authorization, Content-Type, *"},
                      {"Access-Control-Max-Age", "600"}}};
}

}  // namespace

class ModelServer::Site final : public http::Handler {
 public:
  Site(const ServerOptions& options,
       const ModelRevision& first,
       std::shared_ptr<const rpc::TlsContext> tls)
      : state_{options, LocalHost(options, first)},
        source_{options.address.host, options.hosts, std::move(tls), options.cors_origins} {}

  [[nodiscard]] ServerState& state() { return state_; }

  void set_token(const std::string& token) {
    const Digest digest = sha256(token);
    const std::lock_guard lock(token_mutex_);
    token_ = digest;
  }

  http::Response handle(http::Exchange& exchange) override {
    const TimePoint start = TimePoint::clock::now();
    const http::Request& request = exchange.request();
    ServerCall call{{exchange, state_.host}, state_, operations_, has_token(request)};
    try {
      return finish(request, dispatch(call), start);
    } catch (...) {
      const http::HttpError refusal = rest::current_http_error();
      if (call.requested_model != nullptr && (refusal.status == 400 || refusal.status == 413)) {
        state_.host.count_refusal(*call.requested_model, refusal.status);
      }
      return finish(request, rest::problem_response(request, refusal), start);
    }
  }

  [[nodiscard]] http::Response error_response(const http::Request& request,
                                              const http::HttpError& error) const override {
    return finish(request, rest::problem_response(request, error), TimePoint::clock::now());
  }

 private:
  /// Compares digests, so that the time taken reveals nothing about the token.
  [[nodiscard]] bool has_token(const http::Request& request) const {
    if (state_.options.token.empty()) {
      return true;
    }
    const Digest given = sha256(rest::bearer_token(request).value_or(""));
    const std::lock_guard lock(token_mutex_);
    return given == token_;
  }

  http::Response dispatch(ServerCall& call) const {
    const http::Request& request = call.request();
    source_.check(request);
    if (request.method == "OPTIONS" && source_.allows_origin(request)) {
      return preflight_response();
    }
    const ServerRoute& route = routes_[router_.find(request, call.path_values, rest::kSeeDocs)];
    if (!route.role.empty() && !call.is_authorised) {
      throw http::HttpError(
          401, "authentication required: send the server's token (Authorization: Bearer TOKEN)");
    }
    return route.run(call);
  }

  /// Adds the CORS headers, and writes the access log.
  [[nodiscard]] http::Response finish(const http::Request& request,
                                      http::Response response,
                                      TimePoint start) const {
    if (!source_.origins.empty()) {
      response.headers.emplace_back("Vary", "Origin");
    }
    if (source_.allows_origin(request)) {
      response.headers.emplace_back("Access-Control-Allow-Origin", request.header("origin"));
      response.headers.emplace_back("Access-Control-Expose-Headers", "*");
    }
    if (state_.options.logs_requests) {
      log_request(request, response, TimePoint::clock::now() - start);
    }
    return response;
  }

  ServerState state_;
  const rest::SourceCheck source_;
  mutable std::mutex token_mutex_;
  Digest token_ = sha256(state_.options.token);  // Guarded by token_mutex_.
  const std::vector<ServerRoute> routes_ = server_routes(state_.options);
  const rest::Operations operations_ = rest::Operations(routes_.begin(), routes_.end());
  const rest::Router router_{operations_};
};

ModelServer::ModelServer(const ServerOptions& options, ModelSource source)
    : source_(std::move(source)) {
  constexpr int kConnectionsMax = 2048;
  tls_ = options.tls ? std::make_shared<rpc::TlsContext>(*options.tls, rpc::TlsRole::kWebServer)
                     : nullptr;
  const ModelRevision first = source_().value();
  origin_ = first.origin;
  site_ = std::make_unique<Site>(options, first, tls_);
  server_ = std::make_unique<rpc::Server>(
      rpc::ServerOptions{.name = "model",
                         .address = options.address,
                         .tls = tls_,
                         .clients_max = kConnectionsMax,
                         .message_bytes_max = http::kRequestsBytesMax},
      http::make_protocol([this]() -> http::Handler& { return *site_; }));
  url_ = (tls_ ? "https://" : "http://") + Address{options.address.host, server_->port()}.text();
  server_->start();
}

ModelServer::~ModelServer() = default;

void ModelServer::reload_certificate() {
  if (tls_) {
    tls_->reload();
  }
}

void ModelServer::set_token(const std::string& token) { site_->set_token(token); }

void ModelServer::log_input_warnings() {
  const InputStatistics inputs = site_->state().host.inputs().value_or(InputStatistics());
  const std::set<std::string> earlier = std::exchange(warned_columns_, {});
  for (const Diagnostic& warning : inputs.warnings) {
    warned_columns_.insert(warning.column);
    if (!earlier.contains(warning.column)) {
      log_event({.level = LogLevel::kWarning, .event = "input_drift", .message = warning.message});
    }
  }
}

void ModelServer::reload() {
  ServerState& state = site_->state();
  try {
    if (const std::optional<ModelRevision> revision = source_()) {
      state.host.load(*revision);
      origin_ = revision->origin;
      log_event({.event = "model_reloaded",
                 .fields = {{"version", state.host.current()->served->version}},
                 .message = "serving " + origin_});
    }
    last_failure_.clear();
  } catch (const std::exception& error) {
    ++state.failed_reloads;
    const std::string failure =
        dynamic_cast<const std::bad_alloc*>(&error) != nullptr ? kOutOfMemoryAdvice : error.what();
    if (std::exchange(last_failure_, failure) != failure) {
      log_event({.level = LogLevel::kWarning,
                 .event = "reload_failed",
                 .message = last_failure_ + "; still serving version " +
                            std::to_string(state.host.current()->served->version)});
    }
  }
}

}  // namespace gradmill::model_server
