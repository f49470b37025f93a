// Where the notes of the scheduler go.
#pragma once

#include <cstdint>
#include <string>

#include "coordinator/core/action.h"
#include "coordinator/service/event_quota.h"
#include "coordinator/service/journal.h"

namespace gradmill::coordinator {

/// Writes a note to the log of the process and, if it is about a job, to the job's own in the
/// store. For one thread at a time.
class NoteLog {
 public:
  /// `journal` must outlive it. Events of a later `epoch` have larger numbers.
  NoteLog(Journal& journal, std::uint64_t epoch) : journal_(journal), last_event_(epoch << 32U) {}

  void add(Note note);
  /// The job has ended.
  void forget(const std::string& job) { event_quota_.forget(job); }

 private:
  Journal& journal_;
  std::uint64_t last_event_;
  EventQuota event_quota_;
  TimePoint next_round_logged_{};  // when the log may tell of a round again
};

}  // namespace gradmill::coordinator
