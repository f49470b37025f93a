#include "compute_node/worker/decision_log.h"

#include <chrono>
#include <string>

namespace gradmill::node {

void DecisionLog::record(const TaskId& task, std::string_view decision, std::string_view reason) {
  if (!sink_) {
    return;
  }
  const std::lock_guard lock(mutex_);
  if (const TimePoint now = now_(); now >= window_end_) {
    window_end_ = now + std::chrono::seconds(1);
    lines_in_window_ = 0;
  }
  if (lines_in_window_ == kLinesPerSecond) {
    ++omitted_;
    return;
  }
  ++lines_in_window_;
  LogEvent line = {.event = std::string("task_").append(decision),
                   .fields = {{"job", task.job}, {"round", task.step}, {"shard", task.index + 1}},
                   .message = std::string(reason)};
  if (omitted_ > 0) {
    line.fields.emplace_back("omitted_lines", std::exchange(omitted_, 0));
  }
  sink_(line);
}

}  // namespace gradmill::node
