// An in-memory cache with least-recently-used eviction.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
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
  ///
  /// A value may have an `owner`, without which it is useless. Inserting such a value first evicts
  /// all values whose owners have expired, in linear time.
  void put(const Key& key,
           std::shared_ptr<const Value> value,
           std::uint64_t bytes,
           const std::optional<std::weak_ptr<const void>>& owner = std::nullopt) {
    Entries added = {{key, std::move(value), bytes, owner}};
    const std::lock_guard lock(mutex_);
    for (auto entry = entries_.begin(); owner && entry != entries_.end();) {
      entry = entry->owner && entry->owner->expired() ? evict(entry) : std::next(entry);
    }
    if (!index_.emplace(key, added.begin()).second) {
      return;
    }
    entries_.splice(entries_.begin(), added);
    bytes_ += bytes;
    while (bytes_ > bytes_max_ && entries_.size() > 1) {
      evict(std::prev(entries_.end()));
    }
  }

  void erase(const Key& key) {
    const std::lock_guard lock(mutex_);
    if (const auto found = index_.find(key); found != index_.end()) {
      evict(found->second);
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
    std::optional<std::weak_ptr<const void>> owner;
  };
  using Entries = std::list<Entry>;

  typename Entries::iterator evict(typename Entries::iterator entry) {
    bytes_ -= entry->bytes;
    index_.erase(entry->key);
    return entries_.erase(entry);
  }

  const std::uint64_t bytes_max_;
  std::mutex mutex_;  // Guards the members below.
  Entries entries_;   // Most recently used first.
  std::map<Key, typename Entries::iterator> index_;
  std::uint64_t bytes_ = 0;
};

}  // namespace gradmill
