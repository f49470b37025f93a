// Seeded fault injection for calls, tasks and results.
#pragma once

#include <array>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>

#include <wire/common_types.h>

#include "net/faults/corruption.h"
#include "protocol/fault_settings.h"

namespace gradmill::faults {

/// Terminates this process immediately, like `kill -9`.
void kill_this_process();

/// Injects and counts the faults of one process. Does nothing until set() is called. Each decision
/// depends only on the seed, the address, the kind of fault and the number of such decisions since
/// set(). Thread-safe.
class FaultInjector {
 public:
  /// `address` is the process's HOST:PORT. `crash` should not return.
  FaultInjector(std::uint64_t seed,
                std::string address,
                std::function<void()> crash = kill_this_process);

  /// Replaces the settings, and restarts the random streams and the crash countdown. Throws
  /// Error(kInvalidInput).
  wire::FaultState set(const FaultSettings& faults);
  [[nodiscard]] wire::FaultState state() const;

  /// Returns false if a request should be dropped. Otherwise sleeps for the configured delay.
  [[nodiscard]] bool admit_call();
  /// Returns false if a response should be dropped.
  [[nodiscard]] bool admit_response();
  /// Like admit_call() and admit_response(), but without a delay. Heartbeats have their own random
  /// streams, so their timing does not change which other calls are dropped.
  [[nodiscard]] bool admit_heartbeat();
  [[nodiscard]] bool admit_heartbeat_response();
  /// Counts a task, or a call at a coordinator, and crashes when the count reaches `crash_after`.
  void begin_task();
  /// Returns the extra delay for a task that took `compute`.
  [[nodiscard]] std::chrono::nanoseconds slowdown_delay(std::chrono::nanoseconds compute);
  /// Returns how to corrupt the next result, if at all.
  [[nodiscard]] std::optional<Corruption> draw_corruption();

  /// Interrupts current delays and disables future ones.
  void stop();

 private:
  enum class Stream : std::uint8_t {
    kRequest,
    kReply,
    kResult,
    kKind,
    kPosition,
    kHeartbeat,
    kHeartbeatReply
  };

  /// The next number of the stream, in [0, 1).
  [[nodiscard]] double draw(Stream stream);
  /// Returns true with probability `share`.
  [[nodiscard]] bool should_inject(double share, Stream stream);

  const std::uint64_t seed_;
  const std::string address_;
  const std::function<void()> crash_;

  mutable std::mutex mutex_;
  std::condition_variable stopped_;
  bool stopping_ = false;  // mutex_ guards this and all members below.
  FaultSettings faults_;
  wire::FaultCounts injected_;
  std::array<std::uint64_t, 7> drawn_{};  // Draws per stream since set().
  std::uint64_t begun_ = 0;               // Tasks since set().
};

}  // namespace gradmill::faults
