// Blobs that a route puts for its caller, who does not try again by himself as a client does.
#pragma once

#include <algorithm>
#include <chrono>
#include <span>
#include <thread>
#include <utility>

#include "base/error.h"
#include "coordinator/service/job_data.h"

namespace gradmill::coordinator::web {

/// Holds what it has put, as long as it lives. For one thread.
class BlobIntake {
 public:
  static constexpr std::chrono::milliseconds kPatience{10'000};

  /// `data` must outlive it.
  explicit BlobIntake(JobData& data, std::chrono::milliseconds patience = kPatience)
      : data_(data), held_(data.held_blobs()), patience_(patience) {}

  /// False, after a pause, if there is no room: jobs that make some take a moment for it, and tell
  /// nobody when they have. Throws Error(kUnavailable) once its patience is over.
  bool try_to_put(std::span<const Blob> blobs) {
    // From the first try on: what came before it was no wait for room.
    deadline_ = std::min(deadline_, Clock::now() + patience_);
    if (std::exchange(is_last_try_, Clock::now() > deadline_)) {
      throw Error(ErrorCode::kUnavailable,
                  "the coordinator's data cache is full; try again or raise --cache-bytes");
    }
    try {
      for (const Blob& blob : blobs) {
        data_.put_blob(blob);
        held_.hold({&blob.ref, 1});
      }
      return true;
    } catch (const Error& error) {
      if (error.code() != ErrorCode::kUnavailable) {
        throw;
      }
      held_.release();
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
      return false;
    }
  }

 private:
  using Clock = std::chrono::steady_clock;

  JobData& data_;
  HeldBlobs held_;
  const std::chrono::milliseconds patience_;
  Clock::time_point deadline_ = Clock::time_point::max();
  bool is_last_try_ = false;
};

}  // namespace gradmill::coordinator::web
