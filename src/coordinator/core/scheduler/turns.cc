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

/// Whether the running job has its data, or is on its way to them.
bool counts_on_room(const Job& job) { return !job.lacks_room || job.gets_next_room; }

}  // namespace

Job* Turns::next_to_start(TimePoint now) const {
  return jobs_.next_to_start(options_.running_jobs_max, [&](const Job& job) {
    return first_to_get_room(job) == nullptr && !is_behind_newcomer(job, now);
  });
}

Job* Turns::next_to_yield(TimePoint now) const {
  if (jobs_.line().empty()) {
    return nullptr;
  }
  Job* longest = nullptr;
  for (const auto& [number, job] : jobs_.running()) {
    if (has_had_turn(*job, now) && (longest == nullptr || job->started_at < longest->started_at) &&
        jobs_.is_place_wanted(job->priority.level, options_.running_jobs_max) &&
        first_to_get_room(*job) == nullptr && !is_behind_newcomer(*job, now)) {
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
  const auto must_stay = [&](const Job& job) {
    return job.has_data && stays_for(job, priority, now);
  };
  const auto yields = [](const auto& one) {
    return one.second->move && one.second->move->to == JobState::kPending;
  };
  // Memory holds more than these books tell: where they have room, one job goes at a time.
  const bool is_enough = fit_beside(blobs, stays) && (!fit_beside(blobs, has_room) ||
                                                      std::ranges::any_of(jobs_.running(), yields));
  if (is_enough || !fit_beside(blobs, must_stay)) {
    return nullptr;
  }
  const auto rank = [](const Job& job) { return std::pair(job.priority.level, job.started_at); };
  Job* first = nullptr;
  for (const auto& [number, job] : jobs_.running()) {
    if (!job->move && gives_room_to(*job, priority, now) &&
        (first == nullptr || rank(*job) < rank(*first))) {
      first = job;
    }
  }
  return first;
}

bool Turns::keeps_room_from(const Job& other, const Job& job, TimePoint now) const {
  return (other.priority.level > job.priority.level && counts_on_room(other)) ||
         (other.has_data && !other.move && other.started_at <= job.started_at &&
          !gives_room_to(other, job.priority.level, now));
}

bool Turns::can_get_room(const Job& job, TimePoint now) const {
  return fit_beside(job.specification->blobs(),
                    [&](const Job& other) { return keeps_room_from(other, job, now); });
}

bool Turns::stays_for(const Job& job, std::int32_t priority, TimePoint now) const {
  return counts_on_room(job) && (job.move ? !is_leaving(job) : !gives_room_to(job, priority, now));
}

SpareRoom Turns::spare_room_beside(const Job& job, TimePoint now) const {
  const std::vector<BlobRef> blobs = job.specification->blobs();
  if (fit_beside(blobs, has_room)) {
    return {};  // These books do not tell why it has no room, nor that a job is not in its way.
  }
  const std::optional<std::uint64_t> soon =
      room_left(blobs, [&](const Job& other) { return stays_for(other, job.priority.level, now); });
  const auto stays_for_long = [&](const Job& other) {
    return other.started_at >= job.next_room_since || keeps_room_from(other, job, now);
  };
  return {.bytes = soon ? *soon : room_left(blobs, stays_for_long).value_or(0), .at = now};
}

bool Turns::fits_into(const SpareRoom& room, const Job& next) const {
  std::uint64_t bytes = next.data_bytes;
  for (const auto& [number, job] : jobs_.running()) {
    bytes += job->started_at >= room.at ? job->data_bytes : 0;
  }
  return next.state == JobState::kPending && bytes <= room.bytes;
}

std::optional<std::uint64_t> Turns::room_left(
    const std::vector<BlobRef>& blobs, const std::function<bool(const Job&)>& keeps_room) const {
  std::set<BlobRef> all(blobs.begin(), blobs.end());
  for (const auto& [number, job] : jobs_.running()) {
    if (keeps_room(*job)) {
      const std::vector<BlobRef> more = job->specification->blobs();
      all.insert(more.begin(), more.end());
    }
  }
  std::uint64_t left = options_.data_bytes_max;
  for (const BlobRef& blob : all) {
    if (blob.bytes > left) {
      return std::nullopt;
    }
    left -= blob.bytes;
  }
  return left;
}

const Job* Turns::first_to_get_room(const Job& next) const {
  const auto first =
      std::find_if(jobs_.running().begin(), jobs_.running().end(), [&](const auto& one) {
        const Job& job = *one.second;
        return job.gets_next_room && job.priority.level >= next.priority.level &&
               (job.priority.level > next.priority.level || !fits_into(job.spare_room, next));
      });
  return first == jobs_.running().end() ? nullptr : first->second;
}

bool Turns::expect_newcomer(const std::vector<BlobRef>& blobs,
                            std::int32_t priority,
                            TimePoint now) {
  std::erase_if(newcomers_, [&](const Newcomer& one) { return now >= one.until; });
  auto known = std::ranges::find_if(newcomers_, [&](const Newcomer& one) {
    return one.priority == priority && one.blobs == blobs;
  });
  if (known == newcomers_.end()) {
    known = newcomers_.insert(known, {priority, blobs});
  }
  const std::optional<std::uint64_t> left =
      room_left(blobs, [&](const Job& job) { return stays_for(job, priority, now); });
  if (!left) {
    newcomers_.erase(known);
    return false;
  }
  known->until = now + kNewcomerSilence;
  known->spare_room = {.bytes = *left, .at = now};
  return true;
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
           !(one.came_since.contains(job.number) && fits_into(one.spare_room, job));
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
