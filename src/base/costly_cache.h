// A cache of things that differ in what it costs to make them again.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>

namespace gradmill {

/// Keeps values in so many places. That one goes which has the least credit, and each use gives a
/// value its cost above the credit of the last that went (GreedyDual; Young, 1994). So no sweep
/// over cheap ones pushes out a costly one that is in use. Not thread-safe.
template <class Key, class Value>
class CostlyCache {
 public:
  /// A value takes one place, and another for each of these that it has.
  static constexpr std::uint64_t kBytesOfPlace = 512U << 10U;

  explicit CostlyCache(std::uint64_t places) : places_max_(places) {}

  /// Null if it is not here.
  [[nodiscard]] std::shared_ptr<const Value> find(const Key& key) {
    const auto found = entries_.find(key);
    if (found == entries_.end()) {
      return nullptr;
    }
    found->second.credit = floor_ + found->second.cost;
    return found->second.value;
  }

  /// Keeps what it has under the key, if anything. A value that is larger than all places stays
  /// alone.
  void put(Key key, std::shared_ptr<const Value> value, std::uint64_t cost, std::uint64_t bytes) {
    if (entries_.contains(key)) {
      return;
    }
    const std::uint64_t places = 1 + bytes / kBytesOfPlace;
    while (!entries_.empty() && places_ + places > places_max_) {
      const auto least =
          std::ranges::min_element(entries_, {}, [](const auto& one) { return one.second.credit; });
      floor_ = least->second.credit;
      places_ -= least->second.places;
      entries_.erase(least);
    }
    entries_.emplace(std::move(key), Entry{std::move(value), cost, floor_ + cost, places});
    places_ += places;
  }

 private:
  struct Entry {
    std::shared_ptr<const Value> value;
    std::uint64_t cost = 0;
    std::uint64_t credit = 0;
    std::uint64_t places = 0;
  };

  std::uint64_t places_max_;
  std::uint64_t places_ = 0;
  std::map<Key, Entry> entries_;
  std::uint64_t floor_ = 0;
};

}  // namespace gradmill
