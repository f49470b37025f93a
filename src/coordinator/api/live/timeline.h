// The recent task attempts, for the web UI's timeline.
#pragma once

#include <deque>
#include <map>
#include <mutex>
#include <set>

#include <wire/web_types.h>

#include "coordinator/service/work_listener.h"

namespace gradmill::coordinator::web {

/// Keeps the last 1000 attempts of each of the 64 most recently active jobs. Thread-safe.
class Timeline final : public WorkListener {
 public:
  void attempt_started(const StartAttempt& attempt, const Address& node) override;
  void attempt_ended(const TaskId& task,
                     const Address& node,
                     const AttemptOutcome& outcome) override;
  void recorded(const Record& record, std::string_view kind) override;

  /// Returns the newest `limit` attempts of a job, or of all jobs if `job` is empty.
  [[nodiscard]] wire::Timeline recent(const std::string& job, std::size_t limit) const;

 private:
  struct Entry {
    std::uint64_t number = 0;
    wire::TaskSpan span;
  };
  struct JobAttempts {
    std::deque<Entry> attempts;                                // never empty
    std::set<std::pair<std::uint32_t, std::uint32_t>> failed;  // Tasks awaiting a retry.
  };

  [[nodiscard]] double seconds_at(TimePoint time) const { return to_seconds(time - started_at_); }

  const TimePoint started_at_ = TimePoint::clock::now();
  mutable std::mutex mutex_;
  std::map<std::string, JobAttempts> jobs_;
};

/// Returns the reason code of an attempt without a result or checkpoint, or an empty string.
[[nodiscard]] std::string_view reason_of(const AttemptOutcome& outcome);

}  // namespace gradmill::coordinator::web
