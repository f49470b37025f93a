#include "net/faults/fault_injector.h"

#include <signal.h>

#include <utility>

#include <fmt/core.h>

#include "base/event_log.h"
#include "base/keyed_draw.h"
#include "wire/fault_convert.h"

namespace gradmill::faults {

void kill_this_process() { static_cast<void>(::raise(SIGKILL)); }

FaultInjector::FaultInjector(std::uint64_t seed, std::string address, std::function<void()> crash)
    : seed_(seed), address_(std::move(address)), crash_(std::move(crash)) {}

wire::FaultState FaultInjector::set(const FaultSettings& faults) {
  check_faults(faults);
  log_event({.level = LogLevel::kWarning,
             .event = "faults_set",
             .fields = {{"drop_requests", faults.drop_requests},
                        {"drop_replies", faults.drop_replies},
                        {"delay_ms", faults.delay.count()},
                        {"corrupt", faults.corrupt},
                        {"slow", faults.slow},
                        {"crash_after", faults.crash_after}},
             .message = "a client changed the fault injection settings"});
  std::unique_lock lock(mutex_);
  faults_ = faults;
  drawn_ = {};
  begun_ = 0;
  lock.unlock();
  return state();
}

wire::FaultState FaultInjector::state() const {
  const std::lock_guard lock(mutex_);
  wire::FaultState state;
  state.faults = wire::to_wire(faults_);
  state.injected = injected_;
  return state;
}

bool FaultInjector::admit_call() {
  std::unique_lock lock(mutex_);
  if (should_inject(faults_.drop_requests, Stream::kRequest)) {
    ++injected_.drop_requests;
    return false;
  }
  if (faults_.delay.count() > 0) {
    ++injected_.delay;
    stopped_.wait_for(lock, faults_.delay, [this] { return stopping_; });
  }
  return true;
}

bool FaultInjector::admit_response() {
  const std::lock_guard lock(mutex_);
  const bool dropped = should_inject(faults_.drop_replies, Stream::kReply);
  injected_.drop_replies += dropped ? 1 : 0;
  return !dropped;
}

bool FaultInjector::admit_heartbeat() {
  const std::lock_guard lock(mutex_);
  const bool dropped = should_inject(faults_.drop_requests, Stream::kHeartbeat);
  injected_.drop_requests += dropped ? 1 : 0;
  return !dropped;
}

bool FaultInjector::admit_heartbeat_response() {
  const std::lock_guard lock(mutex_);
  const bool dropped = should_inject(faults_.drop_replies, Stream::kHeartbeatReply);
  injected_.drop_replies += dropped ? 1 : 0;
  return !dropped;
}

void FaultInjector::begin_task() {
  bool is_time = false;
  {
    const std::lock_guard lock(mutex_);
    is_time = ++begun_ == faults_.crash_after;
  }
  if (is_time) {
    crash_();
  }
}

std::chrono::nanoseconds FaultInjector::slowdown_delay(std::chrono::nanoseconds compute) {
  const std::lock_guard lock(mutex_);
  if (faults_.slow <= 1) {
    return std::chrono::nanoseconds(0);
  }
  ++injected_.slow;
  return std::chrono::duration_cast<std::chrono::nanoseconds>(compute * (faults_.slow - 1));
}

std::optional<Corruption> FaultInjector::draw_corruption() {
  const std::lock_guard lock(mutex_);
  if (!should_inject(faults_.corrupt, Stream::kResult)) {
    return std::nullopt;
  }
  ++injected_.corrupt;
  const auto kind =
      static_cast<int>(draw(Stream::kKind) * static_cast<int>(CorruptionKind::kCount));
  return Corruption{static_cast<CorruptionKind>(kind), draw(Stream::kPosition)};
}

void FaultInjector::stop() {
  const std::lock_guard lock(mutex_);
  stopping_ = true;
  stopped_.notify_all();
}

double FaultInjector::draw(Stream stream) {
  const auto number = static_cast<std::size_t>(stream);
  return keyed_draw(fmt::format(
      "gradmill fault 1\n{}\n{}\n{}\n{}", seed_, address_, number, drawn_.at(number)++));
}

bool FaultInjector::should_inject(double share, Stream stream) {
  return share > 0 && draw(stream) < share;
}

}  // namespace gradmill::faults
