#include "coordinator/core/scheduler/turns.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <tuple>
#include <utility>

namespace gradmill::coordinator {
namespace {

// A client that found no room asks again within a second or two, and then sends piece after piece.
constexpr std::chrono::seconds kNewcomerSilence{20};
// Whether a job fits beside one that waits is asked at each event: not of one with more shards.
constexpr std::size_t kShardsOfPasserMax = 256;

/// Whether the job's room will be free in a moment. To measure a version may take minutes.
bool is_leaving(const Job& job) { return job.move && (job.move->recorded || job.move->gives_room); }

/// Takes the room for those of the blobs, all different, that have none yet. False, and nothing is
/// taken, if there is too little.
bool take(SpareRoom& room, std::vector<BlobRef> blobs) {
  std::erase_if(blobs, [&](const BlobRef& blob) { return room.beside.contains(blob); });
  std::uint64_t left = room.bytes;
  for (const BlobRef& blob : blobs) {
    if (blob.bytes > left) {
      return false;
    }
    left -= blob.bytes;
  }
  room.bytes = left;
  room.beside.insert(blobs.begin(), blobs.end());
  return true;
}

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
    if (has_had_turn(*job, now) && (longest == nullptr || job->turn_from < longest->turn_from) &&
        jobs_.is_place_wanted(job->priority.level, options_.running_jobs_max) &&
        first_to_get_room(*job) == nullptr && !is_behind_newcomer(*job, now)) {
      longest = job;
    }
  }
  return longest;
}

bool Turns::has_had_turn(const Job& job, TimePoint now) const {
  return now - job.turn_from >= options_.turn && !job.move &&
         job.work->has_had_turn(job.done_before, options_.turn_rounds);
}

bool Turns::gives_room_to(const Job& job, std::int32_t priority, TimePoint now) const {
  return job.priority.level < priority ||
         (job.priority.level == priority && has_had_turn(job, now));
}

std::vector<Job*> Turns::who_gives_room(const std::vector<BlobRef>& blobs,
                                        std::int32_t priority,
                                        TimePoint now) const {
  std::vector<Job*> givers;
  bool is_one_going = false;
  for (const auto& [number, job] : jobs_.running()) {
    if (job->has_data && !is_leaving(*job) &&
        (gives_room_to(*job, priority, now) || has_overtaken(*job, blobs, priority, now))) {
      givers.push_back(job);
    }
    is_one_going = is_one_going ||
                   (job->move && (job->move->to == JobState::kPending || job->move->gives_room));
  }
  std::ranges::stable_sort(givers, {}, [](const Job* job) {
    // Who has his version measured would lose the most.
    return std::tuple(job->priority.level, job->move.has_value(), job->turn_from);
  });
  if (fit_beside(blobs, has_room)) {  // Memory holds more than these books tell.
    std::erase_if(givers, [&](const Job* job) { return !gives_room_to(*job, priority, now); });
    givers.resize(is_one_going || givers.empty() ? 0 : 1);
    return givers;
  }
  std::optional<SpareRoom> room = room_left(blobs, [&](const Job& job) {
    return job.has_data && stays_for(job, priority, now) &&
           !has_overtaken(job, blobs, priority, now);
  });
  if (!room) {
    return {};
  }
  std::vector<Job*> going;
  for (auto job = givers.rbegin(); job != givers.rend(); ++job) {
    if (!take(*room, (*job)->specification->blobs())) {
      going.insert(going.begin(), *job);
    }
  }
  return going;
}

bool Turns::has_overtaken(const Job& job,
                          const std::vector<BlobRef>& blobs,
                          std::int32_t priority,
                          TimePoint now) const {
  return !job.move && std::ranges::any_of(newcomers_, [&](const Newcomer& one) {
    return one.overtakers.contains(job.number) && one.priority == priority &&
           job.priority.level == priority && now < one.until && one.blobs == blobs;
  });
}

bool Turns::may_load(const Job& job, TimePoint now) const {
  const auto is_for_newcomer = [&](const Newcomer& one) {
    return one.is_waited_for(now) && one.priority > job.priority.level;
  };
  const auto is_for_running = [&](const auto& one) {
    return one.second->gets_next_room && one.second->priority.level > job.priority.level;
  };
  return !is_leaving(job) && std::ranges::none_of(newcomers_, is_for_newcomer) &&
         std::ranges::none_of(jobs_.running(), is_for_running);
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
  return counts_on_room(job) && !is_leaving(job) && !gives_room_to(job, priority, now);
}

std::optional<SpareRoom> Turns::spare_room_beside(const Job& job, TimePoint now) const {
  const std::vector<BlobRef> blobs = job.specification->blobs();
  if (fit_beside(blobs, has_room)) {
    return {};  // These books do not tell why it has no room, nor that a job is not in its way.
  }
  std::optional<SpareRoom> room =
      room_left(blobs, [&](const Job& other) { return stays_for(other, job.priority.level, now); });
  if (!room) {
    room = room_left(blobs, [&](const Job& other) {
      return other.started_at >= job.next_room_since || keeps_room_from(other, job, now);
    });
  }
  if (room) {
    room->at = now;
  }
  return room;
}

bool Turns::fits_into(const SpareRoom& room, const Job& next) const {
  SpareRoom more = {.bytes = room.bytes};
  const auto fits = [&](const Job& job) {
    if (job.shard_rows.size() > kShardsOfPasserMax) {
      return false;
    }
    std::vector<BlobRef> blobs = job.specification->blobs();
    std::erase_if(blobs, [&](const BlobRef& blob) { return room.beside.contains(blob); });
    return take(more, std::move(blobs));
  };
  return next.state == JobState::kPending && fits(next) &&
         std::ranges::all_of(jobs_.running(), [&](const auto& one) {
           return one.second->started_at < room.at || fits(*one.second);
         });
}

std::optional<SpareRoom> Turns::room_left(const std::vector<BlobRef>& blobs,
                                          const std::function<bool(const Job&)>& keeps_room) const {
  SpareRoom room = {.bytes = options_.data_bytes_max};
  const bool is_enough =
      take(room, blobs) && std::ranges::all_of(jobs_.running(), [&](const auto& one) {
        return !keeps_room(*one.second) || take(room, one.second->specification->blobs());
      });
  return is_enough ? std::optional(std::move(room)) : std::nullopt;
}

const Job* Turns::first_to_get_room(const Job& next) const {
  const auto first =
      std::find_if(jobs_.running().begin(), jobs_.running().end(), [&](const auto& one) {
        const Job& job = *one.second;
        return job.gets_next_room && job.priority.level >= next.priority.level &&
               (job.priority.level > next.priority.level || !job.spare_room ||
                !fits_into(*job.spare_room, next));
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
  std::optional<SpareRoom> left =
      room_left(blobs, [&](const Job& job) { return stays_for(job, priority, now); });
  known->can_fit =
      left || fit_beside(blobs, [&](const Job& job) {
        return stays_for(job, priority, now) && !has_overtaken(job, blobs, priority, now);
      });
  known->until = now + kNewcomerSilence;
  known->spare_room = std::move(left).value_or(SpareRoom{});
  known->spare_room.at = now;
  return known->can_fit;
}

void Turns::newcomer_goes_on(const BlobRef& blob, TimePoint now) {
  for (Newcomer& one : newcomers_) {
    if (now < one.until && std::find(one.blobs.begin(), one.blobs.end(), blob) != one.blobs.end()) {
      one.until = now + kNewcomerSilence;
    }
  }
}

void Turns::newcomer_came(const Job& job, TimePoint now) {
  std::erase_if(newcomers_, [&](const Newcomer& one) { return now >= one.until; });
  const std::vector<BlobRef> blobs = job.specification->blobs();
  const auto is_the_job = [&](const Newcomer& one) {
    return one.priority <= job.priority.level && one.blobs == blobs;
  };
  bool has_asked = false;  // Newcomers are in the order in which they first did.
  for (Newcomer& one : newcomers_) {
    has_asked = has_asked || is_the_job(one);
    if (one.priority == job.priority.level) {  // A less urgent one would start only to give room.
      one.came_since.insert(job.number);
      if (!has_asked && !one.can_fit) {
        one.overtakers.insert(job.number);
      }
    }
  }
  std::erase_if(newcomers_, is_the_job);
}

void Turns::newcomer_left(const BlobRef& blob) {
  std::erase_if(newcomers_, [&](const Newcomer& one) { return one.blobs == std::vector{blob}; });
}

bool Turns::is_behind_newcomer(const Job& job, TimePoint now) const {
  return std::any_of(newcomers_.begin(), newcomers_.end(), [&](const Newcomer& one) {
    return one.is_waited_for(now) && job.priority.level <= one.priority &&
           !(one.came_since.contains(job.number) && fits_into(one.spare_room, job));
  });
}

std::optional<TimePoint> Turns::next_expiry(TimePoint now) const {
  std::optional<TimePoint> earliest;
  for (const Newcomer& one : newcomers_) {
    if (one.is_waited_for(now)) {
      earliest = std::min(earliest.value_or(one.until), one.until);
    }
  }
  return earliest;
}

}  // namespace gradmill::coordinator
