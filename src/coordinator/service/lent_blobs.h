// Blobs from the store that somebody has in memory.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "base/blob.h"
#include "base/keyed_lines.h"

namespace gradmill::coordinator {

/// Lets all who want a blob at the same time share one copy, and keeps none itself. Thread-safe.
class LentBlobs {
 public:
  /// The copy that somebody has, or is reading; else what `read` returns or throws. Only those
  /// of one `circle` share.
  [[nodiscard]] std::optional<Blob> find(const BlobRef& ref,
                                         const std::function<std::optional<Blob>()>& read,
                                         const std::string& circle = "") {
    const Key key(circle, ref.digest);
    const std::shared_ptr<void> turn = readers_.await_turn(key);
    std::unique_lock lock(mutex_);
    std::erase_if(lent_, [](const auto& one) { return one.second.expired(); });
    if (auto bytes = lent_[key].lock(); bytes != nullptr && bytes->size() == ref.bytes) {
      return Blob{ref, std::move(bytes)};
    }
    lock.unlock();
    std::optional<Blob> blob = read();
    if (blob) {
      lock.lock();
      lent_[key] = blob->bytes;
    }
    return blob;
  }

 private:
  using Key = std::pair<std::string, Digest>;

  KeyedLines<Key> readers_;
  std::mutex mutex_;
  std::map<Key, std::weak_ptr<const std::string>> lent_;  // guarded by mutex_
};

}  // namespace gradmill::coordinator
