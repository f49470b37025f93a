#include "compute_node/worker/sample_cache.h"

#include <utility>

#include "base/error.h"
#include "formats/shard_blob.h"

namespace gradmill::node {

std::list<SampleCache::Entry>::iterator SampleCache::locate(const Digest& shard,
                                                            std::string_view key) {
  const auto found = index_.find({shard, key});
  return found == index_.end() ? entries_.end() : found->second;
}

std::shared_ptr<const PreparedShard> SampleCache::find(const Digest& shard,
                                                       const ml::TrainingRule& rule) {
  const std::string key = ml::samples_key(rule);
  const std::lock_guard lock(mutex_);
  const auto found = locate(shard, key);
  if (found == entries_.end()) {
    return nullptr;
  }
  entries_.splice(entries_.begin(), entries_, found);
  return entries_.front().prepared;
}

void SampleCache::put(const Digest& shard,
                      const ml::TrainingRule& rule,
                      std::shared_ptr<const PreparedShard> prepared) {
  std::string key = ml::samples_key(rule);
  const std::lock_guard lock(mutex_);
  if (prepared->bytes > bytes_max_ || locate(shard, key) != entries_.end()) {
    return;
  }
  std::list<Entry> entry = {{shard, std::move(key), std::move(prepared)}};
  index_[{shard, entry.front().key}] = entry.begin();
  bytes_ += entry.front().prepared->bytes;
  entries_.splice(entries_.begin(), entry);
  while (bytes_ > bytes_max_) {
    bytes_ -= entries_.back().prepared->bytes;
    index_.erase({entries_.back().shard, entries_.back().key});
    entries_.pop_back();
  }
}

std::shared_ptr<const PreparedShard> prepare_shard(std::string_view blob,
                                                   const ml::TrainingRule& rule) {
  const ml::BorrowedShard shard = formats::borrow_shard(blob);
  if (shard.features != rule.topology.features() ||
      shard.target_count != ml::regression_target_count(rule.objective, rule.topology)) {
    throw invalid_input("the shard does not match the topology");
  }
  auto prepared =
      std::make_shared<PreparedShard>(PreparedShard{.samples = ml::prepare_samples(shard, rule),
                                                    .features = shard.features,
                                                    .classes = shard.classes,
                                                    .amounts = shard.target_count});
  prepared->bytes = prepared->samples.bytes();
  return prepared;
}

}  // namespace gradmill::node
