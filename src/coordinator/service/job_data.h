// The shards and first weights of jobs, in memory.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <type_traits>
#include <vector>

#include "base/blob_cache.h"
#include "base/byte_room.h"
#include "base/error.h"
#include "coordinator/ports/job_store.h"
#include "coordinator/service/durable_calls.h"
#include "coordinator/service/server_work.h"
#include "coordinator/service/shared_scheduler.h"
#include "coordinator/service/sliced_work.h"

namespace gradmill::coordinator {

/// Keeps the data of running jobs pinned in the cache, brings them back from the store, and gives
/// up those of jobs in line where room is wanted. Thread-safe; only calls that say so need the
/// scheduler's lock, and the others may take it.
class JobData final : public ByteRoom {
 public:
  /// All must outlive it.
  JobData(SharedScheduler& scheduler,
          const DurableCalls& calls,
          BlobCache& blobs,
          JobStore& store,
          ServerWork& work)
      : scheduler_(scheduler), calls_(calls), blobs_(blobs), store_(store), work_(work) {}

  /// Of the thread that reads from the store.
  void start() { loads_.start(); }
  void stop() { loads_.stop(); }

  [[nodiscard]] BlobCache& blobs() const { return blobs_; }
  [[nodiscard]] std::uint64_t bytes_max() const noexcept { return blobs_.bytes_max(); }
  /// Throws Error(kInvalidInput) if the blobs are more than is ever kept.
  void check_size(const std::vector<BlobRef>& blobs) const;
  /// Sees to it that there is room for what is missing of a job that is about to be submitted or
  /// a model to be imported, or will be when its client tries again.
  void prepare_room(const std::vector<BlobRef>& blobs, const JobPriority& priority);
  /// Notes that a piece of the blob came: room that others have made for it stays free.
  void expect_blob(const BlobRef& blob);
  /// The file of a model has come: jobs no longer wait for it.
  void forget_expected(const BlobRef& file);
  /// Throws Error(kUnavailable) if there is no room.
  void put_blob(const Blob& blob) {
    with_room([&] { blobs_.put(blob); });
  }
  /// Writes the blobs of a job that is about to be submitted to the store.
  [[nodiscard]] BlobPin store_blobs(std::span<const Blob> blobs) { return store_.put_blobs(blobs); }
  /// For blobs that a client puts before it submits what they are for.
  [[nodiscard]] HeldBlobs held_blobs() { return HeldBlobs(blobs_); }
  void take_room(std::uint64_t bytes) override {
    with_room([&] { blobs_.take_room(bytes); });
  }
  void give_room_back(std::uint64_t bytes) noexcept override { blobs_.give_room_back(bytes); }

  // These need the lock.

  /// The blobs of a new job were pinned for it.
  void adopt(const std::string& job) { pinned_.insert(job); }
  /// The job is paused or has ended.
  void release(const std::string& job, const JobSpecification& specification);
  /// Brings the data of running jobs that lack it, beside other work, those of a high priority
  /// first. Again and again, since there may be no room.
  void bring_missing_data();
  /// Pins the blobs of a job that runs, or that `call` is about to resume. Fails the job if they
  /// are gone. Lets go of the lock meanwhile, and also if it throws for want of room. Calls
  /// `before_blob` without the lock before it reads each one.
  void bring_back_blobs(
      std::unique_lock<std::mutex>& lock,
      const std::string& id,
      const std::string& call,
      const std::function<void()>& before_blob = [] {});
  /// Throws Error(kFailed) if the job has ended for want of its data.
  void check_data(const std::string& job) const;

 private:
  /// Distinguishes a full cache, which preempts other jobs, from an outage of the store.
  [[nodiscard]] static bool is_cache_full(const Error& error);
  /// Runs `take`, which takes room for blobs; if there is none, once more without the data of jobs
  /// that wait in line. Not under the lock.
  template <class Take>
  std::invoke_result_t<const Take&> with_room(const Take& take) {
    try {
      return take();
    } catch (const Error& error) {
      if (!is_cache_full(error) || !unpin_waiting()) {
        throw;
      }
    }
    return take();
  }
  /// The data of jobs that wait in line may go, since it is stored; false if none was pinned.
  bool unpin_waiting();
  /// Once through the running jobs that lack their data.
  struct Pass {
    std::set<JobNumber> tried;
    std::set<JobNumber> tried_ahead;
    std::map<JobNumber, double> costs;

    /// The bytes of its data for each unit of its weight.
    [[nodiscard]] double cost_of(const Job& job);
  };
  /// Of the highest priority, the first job that may load its data and `is_eligible`, or null.
  /// Needs the lock.
  [[nodiscard]] const Job* next_to_load(const std::function<bool(const Job&)>& is_eligible) const;
  /// Brings the data of one job that was not tried yet; false if there is none.
  bool bring_next_data(Pass& pass);
  /// As bring_back_blobs(). Between two blobs, jobs of a quarter of its cost or less go ahead.
  void load(std::unique_lock<std::mutex>& lock, const Job& job, Pass& pass);

  SharedScheduler& scheduler_;
  const DurableCalls& calls_;
  BlobCache& blobs_;
  JobStore& store_;
  ServerWork& work_;
  // Jobs whose blobs are pinned: those that run, unless they wait for room, and of those that wait
  // in line the ones whose room nobody needed.
  std::set<std::string> pinned_;
  bool is_loading_ = false;  // data of running jobs
  // Data on their way back from the store: each job takes the room for all of its own at once,
  // since two that had half of theirs each could fill it.
  SlicedWork loads_;
};

}  // namespace gradmill::coordinator
