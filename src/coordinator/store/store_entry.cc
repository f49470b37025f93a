#include "coordinator/store/store_entry.h"

#include "base/blob.h"

namespace gradmill::coordinator {

void StoreIndex::add(const StoreEntry& entry) {
  remove(entry.definition->job);
  jobs[entry.definition->job] = entry;
  for (const BlobRef& ref : entry.definition->specification->stored_blobs()) {
    ++uses[ref.digest];
    left_shards.erase(ref.digest);
  }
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
