#include <set>

#include "base/number.h"
#include "base/plain_text.h"
#include "coordinator/api/routes/credential_metrics.h"
#include "coordinator/api/routes/routes.h"

namespace gradmill::coordinator::web {
namespace {

constexpr std::string_view kEventStream = "text/event-stream";

http::Response metrics(Call& call, const wire::Nothing& /*request*/) {
  return {.type = rest::kMetricsType,
          .body = call.backend.metrics.scrape(call.backend.coordinator) +
                  credential_metrics(call.backend)};
}

http::Response liveness(Call& /*call*/, const wire::HealthRequest& request) {
  return {.type = rest::kPlainText,
          .body = request.verbose ? "[+]ping ok\nlivez check passed\n" : "ok\n"};
}

/// A Kubernetes readiness probe. An unready leader gets no traffic, so the probe requires neither
/// nodes, which could not join, nor a writable store, which nobody could then free.
http::Response readiness(Call& call, const wire::HealthRequest& request) try {
  call.backend.coordinator.check_serving();
  return {.type = rest::kPlainText,
          .body = request.verbose ? "[+]running ok\nreadyz check passed\n" : "ok\n"};
} catch (const Error&) {
  http::Response response = {.type = rest::kPlainText,
                             .body = "[-]running failed\nreadyz check failed\n"};
  response.status = 503;
  response.headers = {{"Retry-After", "1"}};
  return response;
}

/// A client's filter and its position in the event feed.
class Subscription {
 public:
  Subscription(const Call& call, const wire::EventsRequest& settings)
      : backend_(call.backend),
        request_(call.request()),
        permit_(backend_.streams.try_take_one(call.principal.user)),
        job_(settings.job_id),
        seq_(parse_integer<std::uint64_t>(request_.header("last-event-id"))
                 .value_or(settings.since)) {
    for (const std::string_view topic : http::split(settings.topics, ',')) {
      if (topic != "jobs" && topic != "nodes" && topic != "models") {
        throw invalid_input("'topics': " + quoted_value(topic, 40) +
                            " is not a topic; expected jobs, nodes or models");
      }
      topics_.emplace(topic);
    }
    if (!job_.empty()) {
      static_cast<void>(backend_.coordinator.jobs().summary(job_));
    }
    if (permit_ == nullptr) {
      throw Error(
          ErrorCode::kUnavailable,
          "too many open event streams; try again or raise the coordinator's --max-http-clients");
    }
  }

  /// Streams until the client disconnects or loses access, or its job ends.
  void run(http::EventStream& stream) {
    while (stream.keep_alive()) {
      const Events events = backend_.events.after(seq_, std::chrono::seconds(1));
      if (backend_.gate.identify(request_).role == Role::UNKNOWN) {
        return;
      }
      for (const std::shared_ptr<const Event>& event : events) {
        seq_ = event->seq;
        if (job_.empty() &&
            (topics_.empty() || event->topic == "reset" || topics_.contains(event->topic))) {
          stream.send(seq_, event->text);
        }
      }
      if (!job_.empty() && !send_job_state(stream)) {
        return;
      }
    }
  }

 private:
  /// Sends the job's state if it has changed, and returns whether the job is still active. The feed
  /// is bypassed because its events may concern an earlier job with the same id.
  bool send_job_state(http::EventStream& stream) try {
    const wire::JobSummary job = backend_.coordinator.jobs().summary(job_);
    const wire::JobStatus status = backend_.coordinator.jobs().follow(
        {.job = job_, .rounds_known = static_cast<std::uint32_t>(job.round), .with_tasks = true},
        {});
    if (job != sent_summary_ || status.fits != sent_fits_) {
      sent_summary_ = job;
      sent_fits_ = status.fits;
      stream.send(seq_, EventFeed::of_job(seq_, job, status).text);
    }
    return job.ended == 0;
  } catch (const Error&) {
    return false;
  }

  Backend& backend_;
  const http::Request& request_;
  const std::shared_ptr<void> permit_;
  const std::string job_;
  std::set<std::string, std::less<>> topics_;
  std::uint64_t seq_;
  wire::JobSummary sent_summary_;
  std::vector<wire::FitStatus> sent_fits_;
};

http::Response follow_events(Call& call, const wire::EventsRequest& request) {
  const auto subscription = std::make_shared<Subscription>(call, request);
  return {.type = kEventStream,
          .stream = [subscription](http::EventStream& stream) { subscription->run(stream); }};
}

}  // namespace

Routes monitoring_routes() {
  return {
      route("GET /api/v1/events",
            "followEvents",
            "Stream changes as server-sent events, or over a WebSocket if requested (status 101).",
            follow_events)
          .returning({kEventStream, "ServerSentEvent"})
          .failing(404)
          .failing(503),
      route("GET /api/v1/coordinator",
            "getCoordinator",
            "Get the coordinator's status.",
            &Service::getCoordinator),
      route("GET /metrics", "getMetrics", "Get metrics in Prometheus format.", metrics)
          .returning({"text/plain"}),
      route("GET /livez", "getHealth.live", "Check liveness.", liveness).returning({"text/plain"}),
      route("GET /readyz",
            "getHealth.ready",
            "Check that this coordinator is the leader and serves requests.",
            readiness)
          .failing(503)
          .returning({"text/plain"}),
      route("GET /healthz", "getHealth", "Check readiness (alias of /readyz).", readiness)
          .failing(503)
          .returning({"text/plain"}),
  };
}

}  // namespace gradmill::coordinator::web
