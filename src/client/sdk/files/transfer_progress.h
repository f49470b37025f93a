// Progress reporting for uploads and downloads.
#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <utility>

namespace gradmill::client {

/// Receives the bytes transferred so far and in total. It is called from several threads, but never
/// concurrently, and can abort the transfer by throwing. It may be empty.
using TransferCallback = std::function<void(std::uint64_t done, std::uint64_t total)>;

/// Adds up the bytes of parallel transfers and reports each change. Thread-safe.
class TransferProgress {
 public:
  TransferProgress(std::uint64_t total, TransferCallback callback)
      : total_(total), callback_(std::move(callback)) {
    add(0);
  }

  void add(std::uint64_t bytes) {
    const std::lock_guard lock(mutex_);
    done_ += bytes;
    if (callback_) {
      callback_(done_, total_);
    }
  }

 private:
  const std::uint64_t total_;
  const TransferCallback callback_;
  std::mutex mutex_;
  std::uint64_t done_ = 0;
};

}  // namespace gradmill::client
