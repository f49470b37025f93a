#include "compute_node/membership/join_plan.h"

#include <algorithm>
#include <utility>

namespace gradmill::node {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kBackoffMin{250};
constexpr milliseconds kBackoffMax{2000};
constexpr milliseconds kRefusedPause{30'000};
// A coordinator counts as silent after this many heartbeat intervals, but at least kQuietMin.
constexpr int kQuietBeats = 3;
constexpr milliseconds kQuietMin{3000};
// How often to look for the first heartbeat after an acknowledgement.
constexpr milliseconds kFirstHeartbeatPoll{25};
// A node that wakes up this late was suspended, so the silence is not logged.
constexpr milliseconds kOversleep{1000};

std::string strip_prefix(const std::string& prefix, const std::string& text) {
  return text.starts_with(prefix) ? text.substr(prefix.size()) : text;
}

}  // namespace

JoinPlan::JoinPlan(std::vector<Address> coordinators, Address self)
    : self_(std::move(self)), backoff_(kBackoffMin) {
  for (Address& address : coordinators) {
    coordinators_.push_back({.address = std::move(address)});
  }
}

JoinPlan::Step JoinPlan::next(TimePoint now, TimePoint heard) {
  if (acknowledged_by_.empty()) {
    announced_ = now;
    return now < next_attempt_ ? Step{.until = next_attempt_} : Step{.announce = current_};
  }
  const Coordinator& coordinator = coordinators_[current_];
  const TimePoint quiet_at = std::max(acknowledged_, heard) + quiet_after_;
  Step step;
  if (heard > announced_) {  // The first heartbeat may overtake the response.
    step.news =
        log_once(Logged::kJoined,
                 {.event = "joined", .message = "receiving heartbeats from the coordinator"});
  }
  if (now < quiet_at) {
    const bool joined = coordinator.logged == Logged::kJoined;
    step.until = joined ? quiet_at : std::min(quiet_at, now + kFirstHeartbeatPoll);
    return step;
  }
  if (!step.news && now - quiet_at <= kOversleep) {
    step.news =
        coordinator.logged == Logged::kJoined
            ? log_once(
                  Logged::kQuiet,
                  {.level = LogLevel::kWarning,
                   .event = "coordinator_quiet",
                   .message = "no heartbeat for " + std::to_string(quiet_after_.count() / 1000) +
                              " s; trying to join again"})
            : log_once(Logged::kUnheard,
                       {.level = LogLevel::kWarning,
                        .event = "join_unheard",
                        .message = "joined, but received no heartbeat: can the coordinator reach " +
                                   self_.text() + "? Use --advertise to set another address"});
  }
  acknowledged_by_.clear();
  backoff_ = kBackoffMin;
  select_next(now);
  step.until = next_attempt_;
  return step;
}

std::optional<LogEvent> JoinPlan::responded(const JoinResult& result, TimePoint now) {
  if (result.accepted) {
    acknowledged_by_ = result.coordinator;
    acknowledged_ = now;
    quiet_after_ = std::max(kQuietMin, kQuietBeats * result.heartbeat_interval);
    return std::nullopt;  // The join is logged at the first heartbeat.
  }
  std::optional<LogEvent> news =
      log_once(Logged::kRefused,
               {.level = LogLevel::kWarning, .event = "join_refused", .message = result.message});
  refused(now);
  return news;
}

std::optional<LogEvent> JoinPlan::failed(const Error& error, TimePoint now) {
  const bool later =
      error.code() == ErrorCode::kUnreachable || error.code() == ErrorCode::kUnavailable;
  const std::string coordinator = coordinators_[current_].address.text();
  std::optional<LogEvent> news =
      log_once(later ? Logged::kUnreachable : Logged::kRefused,
               {.level = LogLevel::kWarning,
                .event = later ? "join_failed" : "join_refused",
                .message = strip_prefix(coordinator + ": ", error.what())});
  if (later) {
    select_next(now + backoff_);
    backoff_ = std::min(2 * backoff_, kBackoffMax);
  } else {
    refused(now);
  }
  return news;
}

void JoinPlan::refused(TimePoint now) {
  coordinators_[current_].not_before = now + kRefusedPause;
  select_next(now + backoff_);
}

// Selects the next coordinator that may be called at `earliest`, or else the one due first.
void JoinPlan::select_next(TimePoint earliest) {
  std::size_t best = current_;
  TimePoint best_time = TimePoint::max();
  for (std::size_t n = 1; n <= coordinators_.size(); ++n) {
    const std::size_t candidate = (current_ + n) % coordinators_.size();
    const TimePoint time = std::max(earliest, coordinators_[candidate].not_before);
    if (time < best_time) {
      best = candidate;
      best_time = time;
    }
  }
  current_ = best;
  next_attempt_ = best_time;
}

std::optional<LogEvent> JoinPlan::log_once(Logged what, LogEvent event) {
  Coordinator& coordinator = coordinators_[current_];
  // It is no surprise that a silent coordinator is also unreachable.
  const bool known = coordinator.logged == what ||
                     (coordinator.logged == Logged::kQuiet && what == Logged::kUnreachable);
  if (known) {
    return std::nullopt;
  }
  coordinator.logged = what;
  event.fields.emplace_back("coordinator", coordinator.address.text());
  return event;
}

}  // namespace gradmill::node
