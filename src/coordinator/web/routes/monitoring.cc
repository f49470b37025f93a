#include <set>

#include "base/number.h"
#include "base/plain_text.h"
#include "coordinator/web/routes/routes.h"

namespace gradmill::coordinator::web {
namespace {

constexpr std::string_view kPlainText = "text/plain; charset=utf-8";
constexpr std::string_view kEventStream = "text/event-stream";

http::Response metrics(Call& call, const wire::Nothing& /*request*/) {
  return {.type = "text/plain; version=0.0.4; charset=utf-8",
          .body = call.backend.metrics.scrape(call.backend.coordinator)};
}

http::Response liveness(Call& /*call*/, const wire::HealthRequest& request) {
  return {.type = kPlainText,
          .body = request.verbose ? "[+]ping ok\nlivez check passed\n" : "ok\n"};
}

/// In the manner of Kubernetes. It does not ask for nodes, which could not join a coordinator that
/// is taken out of service for want of them; and it gives no reasons, since anybody may ask.
http::Response readiness(Call& call, const wire::HealthRequest& request) {
  http::Response response = {.type = kPlainText};
  const auto check = [&](const std::string& name, const auto& throws) {
    try {
      throws();
      response.body += "[+]" + name + " ok\n";
    } catch (const Error&) {
      response.body += "[-]" + name + " failed\n";
      response.status = 503;
      response.headers = {{"Retry-After", "1"}};
    }
  };
  check("running", [&] { call.backend.coordinator.check_serving(); });
  check("store", [&] { call.backend.coordinator.check_store(); });
  if (response.status != 200) {
    response.body += "readyz check failed\n";
  } else {
    response.body = request.verbose ? response.body + "readyz check passed\n" : "ok\n";
  }
  return response;
}

/// What a client wants of the feed, and where it is in it.
class Subscription {
 public:
  Subscription(const Call& call, const wire::EventsRequest& wishes)
      : backend_(call.backend),
        request_(call.request()),
        place_(backend_.streams.take(call.principal.user)),
        job_(wishes.job_id),
        seq_(
            parse_integer<std::uint64_t>(request_.header("last-event-id")).value_or(wishes.since)) {
    for (const std::string_view topic : http::split(wishes.topics, ',')) {
      if (topic != "jobs" && topic != "nodes" && topic != "models") {
        throw invalid_input("'topics': " + quoted_value(topic, 40) +
                            " is not a topic; expected jobs, nodes or models");
      }
      topics_.emplace(topic);
    }
    if (!job_.empty()) {
      static_cast<void>(backend_.coordinator.jobs().summary(job_));
    }
    if (place_ == nullptr) {
      throw Error(
          ErrorCode::kUnavailable,
          "too many open event streams; try again or raise the coordinator's --max-http-clients");
    }
  }

  /// Until the client goes, or may no longer look, or its job has ended.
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
      if (!job_.empty() && !tell_of_job(stream)) {
        return;
      }
    }
  }

 private:
  /// Asks for the job itself, since events may be of an earlier one with its id. Whether it goes
  /// on.
  bool tell_of_job(http::EventStream& stream) try {
    const wire::JobSummary job = backend_.coordinator.jobs().summary(job_);
    if (std::exchange(told_, job) != job) {
      stream.send(seq_, EventFeed::of_job(seq_, job).text);
    }
    return job.ended == 0;
  } catch (const Error&) {
    return false;
  }

  Backend& backend_;
  const http::Request& request_;
  const std::shared_ptr<void> place_;
  const std::string job_;
  std::set<std::string, std::less<>> topics_;
  std::uint64_t seq_;
  wire::JobSummary told_;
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
          .giving({kEventStream, "Event"})
          .failing(404)
          .failing(503),
      route("GET /api/v1/coordinator",
            "getCoordinator",
            "Get the coordinator's status.",
            &Service::getCoordinator),
      route("GET /metrics", "getMetrics", "Get metrics in Prometheus format.", metrics)
          .waiting()  // for a scrape that it shares with others
          .giving({"text/plain"}),
      route("GET /livez", "getHealth.live", "Check liveness.", liveness).giving({"text/plain"}),
      route("GET /readyz",
            "getHealth.ready",
            "Check readiness to accept jobs. A 503 response lists the result of each check.",
            readiness)
          .failing(503)
          .giving({"text/plain"}),
      route("GET /healthz", "getHealth", "Check readiness (alias of /readyz).", readiness)
          .failing(503)
          .giving({"text/plain"}),
  };
}

}  // namespace gradmill::coordinator::web
