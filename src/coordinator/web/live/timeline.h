// What nodes did lately, offer by offer.
#pragma once

#include <deque>
#include <map>
#include <mutex>
#include <set>

#include <wire/web_types.h>

#include "coordinator/service/work_listener.h"

namespace gradmill::coordinator::web {

/// The last 1000 offers of each of 64 jobs: those with one that runs, and those that had one last.
/// Thread-safe; its lock is a leaf.
class Timeline final : public WorkListener {
 public:
  void offered(const TaskId& task, const Address& node, TimePoint ready_at) override;
  void answered(const TaskId& task, const Address& node, const TaskOutcome& outcome) override;
  void recorded(const Record& record, std::string_view kind) override;

  /// The newest `limit` offers of a job, or of all if `job` is empty.
  [[nodiscard]] wire::Timeline recent(const std::string& job, std::size_t limit) const;

 private:
  struct Offer {
    std::uint64_t number = 0;
    wire::TaskSpan span;
  };
  struct OfJob {
    std::deque<Offer> offers;  // never empty
    std::set<std::pair<std::uint32_t, std::uint32_t>>
        failed;  // round and shard of tasks that are not done since
  };

  [[nodiscard]] double seconds_at(TimePoint time) const {
    return std::chrono::duration<double>(time - started_at_).count();
  }

  const TimePoint started_at_ = TimePoint::clock::now();
  mutable std::mutex mutex_;
  std::map<std::string, OfJob> jobs_;
};

/// Why an offer came to nothing, as logs name it; empty if it has a result.
[[nodiscard]] std::string_view reason_of(const TaskOutcome& outcome);

}  // namespace gradmill::coordinator::web
