#include "coordinator/core/scheduler/turns.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

namespace gradmill::coordinator {
namespace {

// A client that found no room asks again within a second or two, and then sends piece after piece.
constexpr std::chrono::seconds kNewcomerSilence{20};

/// Whether the job's room will be free in a moment. To measure a version may take minutes.
bool is_leaving(const Job& job) { return job.move && job.move->recorded; }

bool has_room(const Job& job) { return job.has_data; }

std::vector<BlobRef> together(std::vector<BlobRef> blobs, const Job& job) {
  const std::vector<BlobRef> more = job.specification->blobs();
  blobs.insert(blobs.end(), more.begin(), more.end());
  return blobs;
}

}  // namespace

Job* Turns::next_to_start(TimePoint now) const {
  Job* const job = jobs_.next_to_start(options_.running_jobs_max);
  const bool waits =
      job == nullptr || first_to_get_room(*job, now) != nullptr || is_behind_newcomer(*job, now);
  return waits ? nullptr : job;
}

Job* Turns::next_to_yield(TimePoint now) const {
  if (jobs_.line().empty()) {
    return nullptr;
  }
  Job* longest = nullptr;
  for (const auto& [number, job] : jobs_.running()) {
    if (has_had_turn(*job, now) && (longest == nullptr || job->started_at < longest->started_at) &&
        jobs_.is_place_wanted(job->priority.level, options_.running_jobs_max) &&
        first_to_get_room(*job, now) == nullptr) {
      longest = job;
    }
  }
  return longest;
}

bool Turns::has_had_turn(const Job& job, TimePoint now) const {
  return now - job.started_at >= options_.turn && !job.move &&
         job.work->has_had_turn(job.done_before, options_.turn_rounds);
}

bool Turns::gives_room_to(const Job& job, std::int32_t priority, TimePoint now) const {
  return job.priority.level < priority ||
         (job.priority.level == priority && has_had_turn(job, now));
}

Job* Turns::next_to_give_room(const std::vector<BlobRef>& blobs,
                              std::int32_t priority,
                              TimePoint now) const {
  const auto stays = [](const Job& job) { return job.has_data && !is_leaving(job); };
  if (!fit_beside(blobs, has_room) && fit_beside(blobs, stays)) {
    return nullptr;
  }
  const auto rank = [](const Job& job) { return std::pair(job.priority.level, job.started_at); };
  Job* first = nullptr;
  for (const auto& [number, job] : jobs_.running()) {
    if (job->move && job->move->to == JobState::kPending) {
      return nullptr;  // One at a time: memory holds more than these books tell.
    }
    if (!job->move && gives_room_to(*job, priority, now) &&
        (first == nullptr || rank(*job) < rank(*first))) {
      first = job;
    }
  }
  return first;
}

bool Turns::keeps_room_from(const Job& other, const Job& job, TimePoint now) const {
  return other.priority.level > job.priority.level ||
         (other.has_data && !other.move && other.started_at <= job.started_at &&
          !gives_room_to(other, job.priority.level, now));
}

bool Turns::can_get_room(const Job& job, TimePoint now) const {
  return fit_beside(job.specification->blobs(),
                    [&](const Job& other) { return keeps_room_from(other, job, now); });
}

bool Turns::may_pass(const Job& next, const Job& first, TimePoint now) const {
  const auto stays = [&](const Job& other) {
    return other.started_at >= first.next_room_since || keeps_room_from(other, first, now);
  };
  // If these books do not tell why it has no room, they cannot tell that a job is not in its way.
  return next.state == JobState::kPending && next.priority.level == first.priority.level &&
         !fit_beside(first.specification->blobs(), has_room) &&
         fit_beside(together(first.specification->blobs(), next), stays);
}

bool Turns::fit_beside(const std::vector<BlobRef>& blobs,
                       const std::function<bool(const Job&)>& keeps_room) const {
  std::set<BlobRef> all(blobs.begin(), blobs.end());
  for (const auto& [number, job] : jobs_.running()) {
    if (keeps_room(*job)) {
      const std::vector<BlobRef> more = job->specification->blobs();
      all.insert(more.begin(), more.end());
    }
  }
  std::uint64_t bytes = 0;
  for (const BlobRef& blob : all) {
    bytes += std::min(blob.bytes, UINT64_MAX - bytes);
  }
  return bytes <= options_.data_bytes_max;
}

const Job* Turns::first_to_get_room(const Job& next, TimePoint now) const {
  const auto first =
      std::find_if(jobs_.running().begin(), jobs_.running().end(), [&](const auto& one) {
        return one.second->gets_next_room && one.second->priority.level >= next.priority.level &&
               !may_pass(next, *one.second, now);
      });
  return first == jobs_.running().end() ? nullptr : first->second;
}

bool Turns::expect_newcomer(const std::vector<BlobRef>& blobs,
                            std::int32_t priority,
                            TimePoint now) {
  std::erase_if(newcomers_, [&](const Newcomer& one) { return now >= one.until; });
  const auto known = std::ranges::find_if(newcomers_, [&](const Newcomer& one) {
    return one.priority == priority && one.blobs == blobs;
  });
  const bool fits = can_make_room(blobs, priority, now);
  if (known == newcomers_.end()) {
    if (fits) {
      newcomers_.push_back({priority, blobs, now + kNewcomerSilence});
    }
  } else if (fits) {
    known->until = now + kNewcomerSilence;
  } else {
    newcomers_.erase(known);
  }
  return fits;
}

bool Turns::can_make_room(const std::vector<BlobRef>& blobs,
                          std::int32_t priority,
                          TimePoint now) const {
  return fit_beside(blobs, [&](const Job& job) {
    return job.move ? !is_leaving(job) : !gives_room_to(job, priority, now);
  });
}

void Turns::newcomer_goes_on(const BlobRef& blob, TimePoint now) {
  for (Newcomer& one : newcomers_) {
    if (now < one.until && std::find(one.blobs.begin(), one.blobs.end(), blob) != one.blobs.end()) {
      one.until = now + kNewcomerSilence;
    }
  }
}

void Turns::newcomer_came(const Job& job) {
  const std::vector<BlobRef> blobs = job.specification->blobs();
  std::erase_if(newcomers_, [&](const Newcomer& one) {
    return one.priority <= job.priority.level && one.blobs == blobs;
  });
  for (Newcomer& one : newcomers_) {
    if (one.priority == job.priority.level) {  // A less urgent one would start only to give room.
      one.came_since.insert(job.number);
    }
  }
}

bool Turns::is_behind_newcomer(const Job& job, TimePoint now) const {
  return std::any_of(newcomers_.begin(), newcomers_.end(), [&](const Newcomer& one) {
    return now < one.until && job.priority.level <= one.priority &&
           !(one.came_since.contains(job.number) &&
             can_make_room(together(one.blobs, job), one.priority, now));
  });
}

std::optional<TimePoint> Turns::next_expiry(TimePoint now) const {
  std::optional<TimePoint> earliest;
  for (const Newcomer& one : newcomers_) {
    if (one.until > now) {
      earliest = std::min(earliest.value_or(one.until), one.until);
    }
  }
  return earliest;
}

}  // namespace gradmill::coordinator
