// Blobs that a route puts for its caller, who does not try again by himself as a client does.
#pragma once

#include <chrono>
#include <span>
#include <thread>

#include "base/error.h"
#include "coordinator/service/job_data.h"

namespace gradmill::coordinator::web {

/// Holds what it has put, as long as it lives. For one thread.
class BlobIntake {
 public:
  /// `data` must outlive it.
  explicit BlobIntake(JobData& data) : data_(data), held_(data.held_blobs()) {}

  /// False, after a pause, if there is no room: jobs that make some take a moment for it, and tell
  /// nobody when they have. Throws Error(kUnavailable) once it has tried for ten seconds.
  bool try_to_put(std::span<const Blob> blobs) {
    if (Clock::now() > deadline_) {
      throw Error(ErrorCode::kUnavailable,
                  "there is no room for the data (--cache-bytes); try again");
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
  const Clock::time_point deadline_ = Clock::now() + std::chrono::seconds(10);
};

}  // namespace gradmill::coordinator::web
