#include "coordinator/service/job_data.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "coordinator/service/job_intake.h"

namespace gradmill::coordinator {
namespace {

constexpr const char* kDataLost = "data_lost";
EndReason data_lost() { return {kDataLost, "its data is missing or corrupt in the store"}; }

}  // namespace

bool JobData::is_cache_full(const Error& error) {
  return error.code() == ErrorCode::kUnavailable &&
         dynamic_cast<const StoreReadError*>(&error) == nullptr;
}

void JobData::check_size(const std::vector<BlobRef>& blobs) const {
  std::uint64_t bytes = 0;
  for (const BlobRef& blob : blobs) {
    bytes += std::min(blob.bytes, UINT64_MAX - bytes);
  }
  if (bytes > bytes_max()) {
    throw invalid_input("the job's shards and initial weights need " + std::to_string(bytes) +
                        " bytes; the coordinator's limit is " + std::to_string(bytes_max()) +
                        " (its --cache-bytes)");
  }
}

void JobData::prepare_room(const std::vector<BlobRef>& blobs, const JobPriority& priority) {
  HeldBlobs held(blobs_);  // Else those that are here would make the room.
  std::uint64_t bytes = 0;
  for (const BlobRef& blob : blobs) {
    bytes += held.hold({&blob, 1}) ? 0 : blob.bytes;
  }
  try {
    take_room(bytes);
    give_room_back(bytes);
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kUnavailable) {
      throw;
    }
    scheduler_.handle([&](TimePoint now) {
      return scheduler_->newcomer_found_no_room(blobs, priority.level, now);
    });
  }
}

void JobData::expect_blob(const BlobRef& blob) {
  const std::unique_lock lock = scheduler_.lock();
  scheduler_->newcomer_goes_on(blob, std::chrono::steady_clock::now());
}

void JobData::forget_expected(const BlobRef& file) {
  scheduler_.handle([&](TimePoint now) { return scheduler_->newcomer_left(file, now); });
}

void JobData::release(const std::string& job, const JobSpecification& specification) {
  if (pinned_.erase(job) == 1) {
    blobs_.unpin(specification.blobs());
  }
}

void JobData::bring_back_blobs(std::unique_lock<std::mutex>& lock,
                               const std::string& id,
                               const std::string& call,
                               const std::function<void()>& before_blob) {
  const auto are_wanted = [&](const Job* job) {
    return job != nullptr && !has_ended(job->state) && !pinned_.contains(id) && !calls_.made(call);
  };
  const Job& job = scheduler_.job_at(id);
  if (!are_wanted(&job)) {
    return;
  }
  const JobNumber number = job.number;
  const JobState state = job.state;
  const std::shared_ptr<const JobSpecification> specification = job.specification;
  lock.unlock();
  const bool are_here = with_room([&] {
    return pin_stored_blobs(*specification, blobs_, store_, [&] {
      // Gigabytes would hold up the end of the process.
      static_cast<void>(scheduler_.lock_running());
      before_blob();
    });
  });
  lock.lock();
  scheduler_.check_running();
  // Meanwhile others may have resumed the job, paused or ended it.
  const Job* const now = scheduler_->find(id);
  const bool are_still_wanted = are_wanted(now) && now->number == number && now->state == state;
  if (are_here && are_still_wanted) {
    pinned_.insert(id);
    scheduler_.decide([&](TimePoint time) { return scheduler_->data_came(id, time); });
    scheduler_.tell_of_change();
  } else if (are_here) {
    blobs_.unpin(specification->blobs());
  } else if (are_still_wanted) {
    scheduler_.decide(
        [&](TimePoint time) { return scheduler_->end(id, JobState::kFailed, data_lost(), time); });
    scheduler_.tell_of_change();
  }
}

bool JobData::unpin_waiting() {
  const std::unique_lock lock = scheduler_.lock();
  bool is_any = false;
  for (const std::string& id : scheduler_->jobs().live()) {
    const Job& job = scheduler_.job_at(id);
    if (job.state == JobState::kPending && !job.move && calls_.is_durable(id) &&
        pinned_.erase(id) == 1) {
      work_.forget_rows(job.number);
      blobs_.unpin(job.specification->blobs());
      scheduler_->data_left(id);
      is_any = true;
    }
  }
  return is_any;
}

void JobData::bring_missing_data() {
  const auto& running = scheduler_->jobs().running();
  const bool is_any_missing = std::any_of(
      running.begin(), running.end(), [](const auto& one) { return !one.second->has_data; });
  if (is_any_missing && !std::exchange(is_loading_, true)) {
    loads_.add({}, {}, [this, pass = Pass()]() mutable { return bring_next_data(pass); });
  }
}

double JobData::Pass::cost_of(const Job& job) {
  const auto [cost, is_new] = costs.try_emplace(job.number);
  if (is_new) {
    for (const BlobRef& blob : job.specification->blobs()) {
      cost->second += static_cast<double>(blob.bytes) / job.priority.weight;
    }
  }
  return cost->second;
}

const Job* JobData::next_to_load(const std::function<bool(const Job&)>& is_eligible) const {
  const Job* next = nullptr;
  for (const auto& [number, job] : scheduler_->jobs().running()) {
    if (!job->has_data && (next == nullptr || job->priority.level > next->priority.level) &&
        is_eligible(*job) && scheduler_->may_load(*job, std::chrono::steady_clock::now())) {
      next = job;
    }
  }
  return next;
}

void JobData::load(std::unique_lock<std::mutex>& lock, const Job& job, Pass& pass) {
  const auto goes_ahead =
      [&, level = job.priority.level, cost = pass.cost_of(job)](const Job& other) {
        return !pass.tried.contains(other.number) && !pass.tried_ahead.contains(other.number) &&
               other.priority.level >= level && 4 * pass.cost_of(other) <= cost;
      };
  bring_back_blobs(lock, std::string(job.id), {}, [&] {
    for (;;) {
      std::unique_lock again = scheduler_.lock_running();
      const Job* const other = next_to_load(goes_ahead);
      if (other == nullptr) {
        return;
      }
      pass.tried_ahead.insert(other->number);
      try {
        load(again, *other, pass);
      } catch (const std::exception&) {
        continue;  // Its own turn comes, and only there do others make room for it.
      }
    }
  });
}

bool JobData::bring_next_data(Pass& pass) {
  std::unique_lock lock = scheduler_.lock();
  const Job* const next =
      next_to_load([&](const Job& job) { return !pass.tried.contains(job.number); });
  if (next == nullptr || scheduler_.is_stopping()) {
    is_loading_ = false;
    return false;
  }
  pass.tried.insert(next->number);
  const std::string id = next->id;
  try {
    load(lock, *next, pass);
  } catch (const std::exception& error) {  // The clock tries again.
    if (lock.owns_lock()) {
      lock.unlock();
    }
    const auto* const known = dynamic_cast<const Error*>(&error);
    if (known != nullptr && is_cache_full(*known)) {
      scheduler_.handle([&](TimePoint now) { return scheduler_->data_found_no_room(id, now); });
    }
  }
  return true;
}

void JobData::check_data(const std::string& job) const {
  const Job& one = scheduler_.job_at(job);
  if (has_ended(one.state) && one.end.reason == kDataLost) {
    throw Error(ErrorCode::kFailed, "job '" + job + "' cannot continue: " + one.end.message);
  }
}

}  // namespace gradmill::coordinator
