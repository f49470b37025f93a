// Logs the scheduler's notes.
#pragma once

#include <cstdint>
#include <string>

#include "coordinator/scheduler/action.h"
#include "coordinator/service/event_quota.h"
#include "coordinator/service/journal.h"

namespace gradmill::coordinator {

/// Writes each note to the process log and, if it concerns a job, to the job's stored event log.
/// Not thread-safe.
class NoteLog {
 public:
  /// `journal` must outlive this object. A later `epoch` gives higher sequence numbers.
  NoteLog(Journal& journal, std::uint64_t epoch) : journal_(journal), last_event_(epoch << 32U) {}

  void add(Note note, TimePoint now);
  /// Drops the state of a job that has ended.
  void forget(const std::string& job) { event_quota_.forget(job); }

 private:
  Journal& journal_;
  std::uint64_t last_event_;
  EventQuota event_quota_;
  TimePoint next_round_logged_{};  // Rate-limits round_finished in the process log.
};

}  // namespace gradmill::coordinator
