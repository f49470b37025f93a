// Reports what a node does with each task, for a person who watches its terminal.
#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <string_view>
#include <utility>

#include "base/event_log.h"
#include "base/time.h"
#include "protocol/task.h"

namespace gradmill::node {

/// A rate-limited log. The next line after a gap counts the omitted ones. Thread-safe.
class DecisionLog {
 public:
  using Sink = std::function<void(const LogEvent&)>;
  static constexpr std::uint32_t kLinesPerSecond = 10;

  /// An empty `sink` disables the log.
  DecisionLog(Sink sink, TimeSource now) : sink_(std::move(sink)), now_(std::move(now)) {}

  /// Logs that a task was "accepted", "delayed" or "refused". May block on the sink.
  void record(const TaskId& task, std::string_view decision, std::string_view reason = "");

 private:
  const Sink sink_;
  const TimeSource now_;

  std::mutex mutex_;  // Guards the members below.
  TimePoint window_end_ = TimePoint::min();
  std::uint32_t lines_in_window_ = 0;
  std::uint64_t omitted_ = 0;
};

}  // namespace gradmill::node
