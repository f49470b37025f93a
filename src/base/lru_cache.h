// An in-memory cache with least-recently-used eviction.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

namespace gradmill {

/// Caches immutable values up to a total size. An evicted value lives on while it is in use.
/// Thread-safe.
template <class Key, class Value>
class LruCache {
 public:
  explicit LruCache(std::uint64_t bytes_max) : bytes_max_(bytes_max) {}

  /// Returns the value and marks it as recently used, or returns null.
  [[nodiscard]] std::shared_ptr<const Value> find(const Key& key) {
    const std::lock_guard lock(mutex_);
    const auto found = index_.find(key);
    if (found == index_.end()) {
      return nullptr;
    }
    entries_.splice(entries_.begin(), entries_, found->second);
    return found->second->value;
  }

  /// Inserts a value unless the key is present. A value above the size limit evicts all others.
  void put(const Key& key, std::shared_ptr<const Value> value, std::uint64_t bytes) {
    Entries added = {{key, std::move(value), bytes}};
    const std::lock_guard lock(mutex_);
    if (!index_.emplace(key, added.begin()).second) {
      return;
    }
    entries_.splice(entries_.begin(), added);
    bytes_ += bytes;
    while (bytes_ > bytes_max_ && entries_.size() > 1) {
      bytes_ -= entries_.back().bytes;
      index_.erase(entries_.back().key);
      entries_.pop_back();
    }
  }

  void erase(const Key& key) {
    const std::lock_guard lock(mutex_);
    if (const auto found = index_.find(key); found != index_.end()) {
      bytes_ -= found->second->bytes;
      entries_.erase(found->second);
      index_.erase(found);
    }
  }

  /// Returns up to `limit` keys, most recently used first.
  [[nodiscard]] std::vector<Key> keys(std::size_t limit) {
    std::vector<Key> recent;
    const std::lock_guard lock(mutex_);
    for (auto entry = entries_.begin(); entry != entries_.end() && recent.size() < limit; ++entry) {
      recent.push_back(entry->key);
    }
    return recent;
  }

  [[nodiscard]] std::uint64_t capacity() const noexcept { return bytes_max_; }

 private:
  struct Entry {
    Key key;
    std::shared_ptr<const Value> value;
    std::uint64_t bytes = 0;
  };
  using Entries = std::list<Entry>;

  const std::uint64_t bytes_max_;
  std::mutex mutex_;  // Guards the members below.
  Entries entries_;   // Most recently used first.
  std::map<Key, typename Entries::iterator> index_;
  std::uint64_t bytes_ = 0;
};

}  // namespace gradmill
