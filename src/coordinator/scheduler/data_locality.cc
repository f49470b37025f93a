#include "coordinator/scheduler/data_locality.h"

#include <optional>

namespace gradmill::coordinator::sched {
namespace {

/// Returns a task's shard or the first chunk of its partition, unless that is cheap to send.
std::optional<Digest> large_input(const TaskInput& input) {
  const BlobRef& data =
      input.has_shard() || input.attachments.empty() ? input.shard : input.attachments.front().ref;
  return data.bytes > kInlineBytesMax ? std::optional(data.digest) : std::nullopt;
}

}  // namespace

void DataLocality::record(const TaskInput& input, NodeId node) {
  if (const std::optional<Digest> data = large_input(input)) {
    holders_[*data].insert(node);
  }
}

ScheduledTask& DataLocality::best_task(const TaskSet::Index& waiting,
                                       ScheduledTask& first,
                                       NodeId node) const {
  constexpr int kLookahead = 128;
  ScheduledTask* uncached = nullptr;
  auto next = waiting.find(first.key());
  for (int n = 0; n < kLookahead && next != waiting.end(); ++n, ++next) {
    ScheduledTask& task = *next->second;
    const std::optional<Digest> data = large_input(task.definition->input);
    if (!data || task.key().step != first.key().step || !task.budget.is_untouched()) {
      break;
    }
    if (const auto found = holders_.find(*data); found == holders_.end()) {
      uncached = uncached != nullptr ? uncached : &task;
    } else if (found->second.contains(node)) {
      return task;
    }
  }
  return uncached != nullptr ? *uncached : first;
}

}  // namespace gradmill::coordinator::sched
