// A cache of things that differ in what it costs to make them again.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>

namespace gradmill {

/// Keeps so many values. That one goes which has the least credit, and each use gives a value its
/// cost above the credit of the last that went (GreedyDual; Young, 1994). So no sweep over cheap
/// ones pushes out a costly one that is in use. Not thread-safe.
template <class Key, class Value>
class CostlyCache {
 public:
  explicit CostlyCache(std::size_t values_max) : values_max_(values_max) {}

  /// Null if it is not here.
  [[nodiscard]] std::shared_ptr<const Value> find(const Key& key) {
    const auto found = entries_.find(key);
    if (found == entries_.end()) {
      return nullptr;
    }
    found->second.credit = floor_ + found->second.cost;
    return found->second.value;
  }

  void put(Key key, std::shared_ptr<const Value> value, std::uint64_t cost) {
    if (entries_.size() >= values_max_) {
      const auto least =
          std::ranges::min_element(entries_, {}, [](const auto& one) { return one.second.credit; });
      floor_ = least->second.credit;
      entries_.erase(least);
    }
    entries_.insert_or_assign(std::move(key), Entry{std::move(value), cost, floor_ + cost});
  }

 private:
  struct Entry {
    std::shared_ptr<const Value> value;
    std::uint64_t cost = 0;
    std::uint64_t credit = 0;
  };

  std::size_t values_max_;
  std::map<Key, Entry> entries_;
  std::uint64_t floor_ = 0;
};

}  // namespace gradmill
