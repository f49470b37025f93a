#include "coordinator/store/store_entry.h"

#include "coordinator/store/files/file_identity.h"
#include "coordinator/store/job_files.h"

namespace gradmill::coordinator {

void StoreIndex::add(const StoreEntry& entry) {
  remove(entry.definition->job);
  jobs[entry.definition->job] = entry;
  for (const BlobRef& ref : entry.definition->specification->stored_blobs()) {
    ++uses[ref.digest];
    left_shards.erase(ref.digest);
  }
}

void StoreIndex::leave(const BlobRef& shard) {
  if (!uses.contains(shard.digest)) {
    left_shards[shard.digest] = shard.bytes;
  }
}

void StoreIndex::keep_ahead(const std::set<Digest>& awaited) {
  for (auto shard = ahead.begin(); shard != ahead.end();) {
    if (awaited.contains(shard->first)) {
      ++shard;
      continue;
    }
    if (const std::optional<std::uint64_t>& bytes = shard->second) {
      leave({shard->first, *bytes});
    }
    shard = ahead.erase(shard);
  }
}

void StoreIndex::forget_gone() {
  std::erase_if(left_over, [](const std::string& path) { return !is_there(path); });
}

std::set<std::string> StoreIndex::folders() const {
  std::set<std::string> names;
  for (const auto& [job, entry] : jobs) {
    names.insert(name_of_folder(*entry.definition));
  }
  return names;
}

void StoreIndex::remove(const std::string& job) {
  const auto found = jobs.find(job);
  if (found == jobs.end()) {
    return;
  }
  for (const BlobRef& ref : found->second.definition->specification->stored_blobs()) {
    if (--uses.at(ref.digest) == 0) {
      uses.erase(ref.digest);
      left_shards[ref.digest] = ref.bytes;
    }
  }
  jobs.erase(found);
}

}  // namespace gradmill::coordinator
