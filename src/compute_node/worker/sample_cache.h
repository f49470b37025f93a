// Shards that a node keeps, ready for the kernels.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include "base/digest.h"
#include "ml/train_shard.h"

namespace gradmill::node {

/// A shard laid out for the kernels, and what it takes to check it against a job.
struct PreparedShard {
  ml::Samples samples;
  std::uint32_t features = 0;
  std::uint32_t classes = 0;  ///< Largest label + 1; 0 where rows have amounts.
  std::uint32_t amounts = 0;  ///< Of a row; 0 where rows have labels.
  std::uint64_t bytes = 0;    ///< Of memory.
};

/// Keeps prepared shards up to a bound in bytes, least recently used out first. Shards in use live
/// on beyond that. Thread-safe.
class SampleCache {
 public:
  explicit SampleCache(std::uint64_t bytes_max) : bytes_max_(bytes_max) {}

  /// The shard, prepared for rules like this one, or null.
  [[nodiscard]] std::shared_ptr<const PreparedShard> find(const Digest& shard,
                                                          const ml::TrainingRule& rule);
  /// Caches a shard unless it is larger than the capacity.
  void put(const Digest& shard,
           const ml::TrainingRule& rule,
           std::shared_ptr<const PreparedShard> prepared);

 private:
  struct Entry {
    Digest shard;
    std::string key;  // samples_key() of the rules that it suits
    std::shared_ptr<const PreparedShard> prepared;
  };
  [[nodiscard]] std::list<Entry>::iterator locate(const Digest& shard, std::string_view key);

  const std::uint64_t bytes_max_;
  mutable std::mutex mutex_;
  std::list<Entry> entries_;  // most recently used first
  // A job may have tens of thousands of shards. The views are of the entries' keys.
  std::map<std::pair<Digest, std::string_view>, std::list<Entry>::iterator> index_;
  std::uint64_t bytes_ = 0;
};

/// Decodes a shard blob and lays it out for `rule`. Throws Error(kInvalidInput).
[[nodiscard]] std::shared_ptr<const PreparedShard> prepare_shard(std::string_view blob,
                                                                 const ml::TrainingRule& rule);

}  // namespace gradmill::node
