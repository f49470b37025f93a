// Which jobs may run, and which are to go back in line.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <vector>

#include "coordinator/core/job/job_table.h"
#include "coordinator/core/scheduler/scheduler_options.h"

namespace gradmill::coordinator {

/// Places among the running jobs, and room for their data in memory, go by priority and by turns.
/// This tells whose turn it is, and changes no job.
class Turns {
 public:
  /// Both must outlive it.
  Turns(const SchedulerOptions& options, const JobTable& jobs) : options_(options), jobs_(jobs) {}

  /// The job in line that may start now; null if there is none.
  [[nodiscard]] Job* next_to_start(TimePoint now) const;
  /// Jobs of a priority take turns while more of them wait than may run. Of those that have had
  /// theirs, this is the one that has run for longest, as long as somebody waits for its place;
  /// else null.
  [[nodiscard]] Job* next_to_yield(TimePoint now) const;
  [[nodiscard]] bool has_had_turn(const Job& job, TimePoint now) const;

  /// The jobs that are to give their room to the `blobs` of one of this priority: of those that
  /// must, the least urgent, and then those that have run for longest, but none that can be spared.
  /// None if those that are leaving will leave enough, or if all together would not. Where there
  /// should be room already, one goes at a time.
  [[nodiscard]] std::vector<Job*> who_gives_room(const std::vector<BlobRef>& blobs,
                                                 std::int32_t priority,
                                                 TimePoint now) const;
  /// Whether the data of the running job may be read in: not into room for a more urgent one.
  [[nodiscard]] bool may_load(const Job& job, TimePoint now) const;
  /// Whether the data of the job fit beside those that stay: of the running jobs of a higher
  /// priority, and of those of its own that started before it and have not had their turn.
  [[nodiscard]] bool can_get_room(const Job& job, TimePoint now) const;
  /// The running job that is to have its data before `next` may start; null if there is none.
  [[nodiscard]] const Job* first_to_get_room(const Job& next) const;
  /// What equals may take while the job, which gets the next room, waits: what stays free once room
  /// has been made for it, or else once those who started after it and before its wait have gone.
  [[nodiscard]] std::optional<SpareRoom> spare_room_beside(const Job& job, TimePoint now) const;

  /// Somebody is about to submit a job with these blobs: none of this priority or a lower one
  /// starts meanwhile, but for an equal that came later, if there is room for both. False, and
  /// nothing waits, if they would not fit in any case; he keeps his place as long as he asks, and
  /// equals that have come since he first did give him their room once that is enough.
  [[nodiscard]] bool expect_newcomer(const std::vector<BlobRef>& blobs,
                                     std::int32_t priority,
                                     TimePoint now);
  /// A piece of the blob has come: newcomers that need it are still there.
  void newcomer_goes_on(const BlobRef& blob, TimePoint now);
  /// The job, which has its number, was submitted or is resumed with its data: it is no newcomer
  /// any more.
  void newcomer_came(const Job& job, TimePoint now);
  /// Those that need nothing but this blob, as a model that is imported does, have had their room.
  void newcomer_left(const BlobRef& blob);
  /// Whether the job may not start yet, for the sake of one that is being submitted.
  [[nodiscard]] bool is_behind_newcomer(const Job& job, TimePoint now) const;
  /// When, after `now`, the next newcomer is given up.
  [[nodiscard]] std::optional<TimePoint> next_expiry(TimePoint now) const;

 private:
  /// Somebody who is about to submit a job of this priority, for whom others make room.
  struct Newcomer {
    std::int32_t priority = 0;
    std::vector<BlobRef> blobs;
    TimePoint until{};                 ///< Unless more is heard of it.
    std::set<JobNumber> came_since{};  ///< Jobs of its priority.
    SpareRoom spare_room{};            ///< For these.
    std::set<JobNumber> overtakers{};  ///< Those that asked later, and came while he could not fit.
    bool can_fit = false;              ///< As of when he last asked.

    [[nodiscard]] bool is_waited_for(TimePoint now) const { return can_fit && now < until; }
  };

  /// Whether the job has overtaken a newcomer of these blobs and this priority, who still asks.
  [[nodiscard]] bool has_overtaken(const Job& job,
                                   const std::vector<BlobRef>& blobs,
                                   std::int32_t priority,
                                   TimePoint now) const;
  /// Whether the job is less urgent than `priority`, or as urgent and has had its turn.
  [[nodiscard]] bool gives_room_to(const Job& job, std::int32_t priority, TimePoint now) const;
  /// Whether the running `other` is more urgent than `job`, or started before and has not had its
  /// turn.
  [[nodiscard]] bool keeps_room_from(const Job& other, const Job& job, TimePoint now) const;
  /// Whether the running job will not give up its room soon if one of this priority needs it.
  [[nodiscard]] bool stays_for(const Job& job, std::int32_t priority, TimePoint now) const;
  /// Whether `next` is in line, and fits with all that have started since the room was found;
  /// never if one of these has hundreds of shards.
  [[nodiscard]] bool fits_into(const SpareRoom& room, const Job& next) const;
  /// What is left beside `blobs` and the data of those running jobs for which
  /// `keeps_room` is true; nothing if these do not fit.
  [[nodiscard]] std::optional<SpareRoom> room_left(
      const std::vector<BlobRef>& blobs, const std::function<bool(const Job&)>& keeps_room) const;
  [[nodiscard]] bool fit_beside(const std::vector<BlobRef>& blobs,
                                const std::function<bool(const Job&)>& keeps_room) const {
    return room_left(blobs, keeps_room).has_value();
  }

  const SchedulerOptions& options_;
  const JobTable& jobs_;
  std::vector<Newcomer> newcomers_;
};

}  // namespace gradmill::coordinator
