// Avoids sending a blob to a node once per slot.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <set>
#include <vector>

#include "base/digest.h"

namespace gradmill::coordinator {

/// Remembers the recent uploads to one node. Its knowledge is only a hint, because the node reports
/// what it lacks. Thread-safe.
class UploadTracker {
 public:
  /// Records that a small blob is sent inline. Returns false if it was already sent recently.
  [[nodiscard]] bool mark_inlined(const Digest& blob);

  /// Counts the finished uploads. Read it before asking the node what it lacks.
  [[nodiscard]] std::uint64_t sequence();
  /// Calls `send` with those of `blobs` that no other thread is uploading and that were not
  /// uploaded after sequence() returned `since`. Then waits for the others, and takes over those
  /// whose upload fails. Propagates exceptions from `send`.
  void upload(std::vector<Digest> blobs,
              std::uint64_t since,
              const std::function<void(const std::vector<Digest>&)>& send);

 private:
  std::mutex mutex_;  // Guards the members below.
  std::condition_variable upload_ended_;
  std::set<Digest> in_progress_;
  std::uint64_t sequence_ = 0;
  std::deque<Digest> uploaded_;  // Latest first; the first has the number sequence_.
  std::deque<Digest> inlined_;
};

}  // namespace gradmill::coordinator
