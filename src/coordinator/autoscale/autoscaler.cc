#include "coordinator/autoscale/autoscaler.h"

#include <algorithm>
#include <exception>
#include <utility>

#include <fmt/format.h>

#include "base/event_log.h"

namespace gradmill::coordinator {
namespace {

constexpr Duration kLoadSampleInterval = std::chrono::milliseconds(100);
// A change of the demand does not wait for this interval.
constexpr Duration kGroupRefreshInterval = std::chrono::seconds(10);
constexpr Duration kScalingBackoffMin = std::chrono::seconds(2);
constexpr Duration kScalingBackoffMax = std::chrono::seconds(30);

}  // namespace

Autoscaler::Autoscaler(const AutoscalerOptions& options,
                       std::unique_ptr<NodeGroup> group,
                       Hooks hooks)
    : options_(options),
      group_(std::move(group)),
      hooks_(std::move(hooks)),
      thread_([this](const std::stop_token& stop) { run(stop); }) {}

void Autoscaler::run(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    if (hooks_.is_leader()) {
      step(TimePoint::clock::now());
    }
    std::this_thread::sleep_for(kLoadSampleInterval);
  }
  if (options_.releases_on_stop) {
    try {
      resize(0);
    } catch (const std::exception& error) {
      record_failure(error.what());
    }
  }
}

void Autoscaler::step(TimePoint now) {
  const ClusterLoad load = hooks_.load();
  if (std::exchange(live_nodes_, load.live_nodes) != load.live_nodes ||
      live_nodes_ >= group_->size()) {
    waiting_since_ = now;
  }
  if (policy_) {
    desired_ = policy_->decide(load.demanded_slots, now);
  }
  if (now >= reconcile_at_ || (failure_.empty() && desired_ != group_->size())) {
    reconcile(load, now);
  }
  if (const Provisioning current = status(now); published_ != current) {
    published_ = current;
    hooks_.publish(current);
  }
}

void Autoscaler::reconcile(const ClusterLoad& load, TimePoint now) try {
  group_->refresh();
  if (!policy_) {
    desired_ = policy_.emplace(options_.rule, group_->size(), now).decide(load.demanded_slots, now);
  }
  resize(desired_);
  failure_.clear();
  if (live_nodes_ >= desired_) {  // Nodes that crash at start-up must not reset the backoff.
    backoff_ = {};
  }
  reconcile_at_ = now + kGroupRefreshInterval;
} catch (const std::exception& error) {
  record_failure(error.what());
  backoff_ = std::clamp(2 * backoff_, kScalingBackoffMin, kScalingBackoffMax);
  reconcile_at_ = TimePoint::clock::now() + backoff_;
}

void Autoscaler::resize(std::uint32_t nodes) {
  if (const std::uint32_t before = group_->size(); before != nodes) {
    group_->resize(nodes);
    log_event({.event = "autoscale", .fields = {{"from", before}, {"to", nodes}}});
  }
}

void Autoscaler::record_failure(const std::string& message) {
  if (std::exchange(failure_, message) != message) {
    log_event({.level = LogLevel::kError, .event = "autoscale_failed", .message = message});
  }
}

Provisioning Autoscaler::status(TimePoint now) const {
  Provisioning result{.desired_nodes = desired_};
  if (group_->size() > live_nodes_) {
    const std::uint32_t missing = group_->size() - live_nodes_;
    const std::string nodes = fmt::format("{} requested node{}", missing, missing == 1 ? "" : "s");
    result.expects_nodes = now - waiting_since_ < options_.start_timeout;
    result.notice = result.expects_nodes
                        ? "waiting for " + nodes + " to start"
                        : nodes +
                              " did not join within --node-start-timeout; check the state and the "
                              "logs of the pods or Slurm jobs";
  }
  if (!failure_.empty()) {
    result.notice = "autoscaling failed: " + failure_;
  }
  return result;
}

}  // namespace gradmill::coordinator
