#include "coordinator/scheduler/data_locality.h"

#include <algorithm>
#include <chrono>
#include <optional>

#include "coordinator/scheduler/estimators.h"

namespace gradmill::coordinator::sched {
namespace {

/// Returns a task's shard, or its first attachment with the size of all, unless that is cheap to
/// send.
std::optional<BlobRef> large_input(const TaskInput& input) {
  BlobRef data = input.shard;
  if (!input.has_shard() && !input.attachments.empty()) {
    data = {input.attachments.front().ref.digest, 0};
    for (const Blob& attachment : input.attachments) {
      data.bytes += attachment.ref.bytes;
    }
  }
  return data.bytes > kInlineBytesMax ? std::optional(data) : std::nullopt;
}

}  // namespace

std::uint64_t DataLocality::record(const TaskInput& input, NodeId node) {
  const std::optional<BlobRef> data = large_input(input);
  if (!data) {
    return 0;
  }
  Copies& copies = copies_.try_emplace(data->digest, Copies{{}, data->bytes}).first->second;
  return copies.nodes.insert(node).second ? data->bytes : 0;
}

void DataLocality::forget(const TaskInput& input, NodeId node) {
  if (const auto found = copies_.find(large_input(input).value().digest); found != copies_.end()) {
    found->second.nodes.erase(node);
    if (found->second.nodes.empty()) {
      copies_.erase(found);
    }
  }
}

void DataLocality::record_result(const TaskInput& input, const TaskResult& result, NodeId node) {
  for (const Payload& payload : result.payloads) {
    if (const BlobRef& blob = payload.blob.ref;
        input.operation == Operation::kStage && blob.bytes > kInlineBytesMax) {
      copies_.try_emplace(blob.digest, Copies{{}, blob.bytes}).first->second.nodes.insert(node);
    }
  }
}

void DataLocality::record_transfer(std::uint64_t bytes, double seconds) {
  if (bytes > 0) {
    seconds_per_byte_ += kSmoothing * (seconds / static_cast<double>(bytes) - seconds_per_byte_);
  }
}

const DataLocality::Copies* DataLocality::copies_to_wait_for(const TaskInput& input) const {
  const bool is_stage = input.operation == Operation::kStage && !input.attachments.empty();
  if (!is_stage && input.operation != Operation::kFitRound) {
    return nullptr;
  }
  const auto found =
      copies_.find(is_stage ? input.attachments.front().ref.digest : input.shard.digest);
  return found == copies_.end() ? nullptr : &found->second;
}

Duration DataLocality::transfer_time(std::uint64_t bytes) const {
  constexpr double kSecondsMax = 600;
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(
      std::min(kSecondsMax, seconds_per_byte_ * static_cast<double>(bytes))));
}

ScheduledTask& DataLocality::best_task(const TaskSet::Index& waiting,
                                       ScheduledTask& first,
                                       NodeId node) const {
  constexpr int kLookahead = 128;
  ScheduledTask* uncached = nullptr;
  auto next = waiting.find(first.key());
  for (int n = 0; n < kLookahead && next != waiting.end(); ++n, ++next) {
    ScheduledTask& task = *next->second;
    const std::optional<BlobRef> data = large_input(task.definition->input);
    if (!data || task.key().step != first.key().step || !task.budget.is_untouched()) {
      break;
    }
    if (const auto found = copies_.find(data->digest); found == copies_.end()) {
      uncached = uncached != nullptr ? uncached : &task;
    } else if (found->second.nodes.contains(node)) {
      return task;
    }
  }
  return uncached != nullptr ? *uncached : first;
}

}  // namespace gradmill::coordinator::sched
