#include "protocol/model_metadata.h"

namespace gradmill {

Digest data_digest(const JobSpecification& specification) {
  Sha256 hash;
  for (const BlobRef& shard : specification.shards) {
    hash.add(shard.digest.hex());
  }
  return hash.finish();
}

}  // namespace gradmill
