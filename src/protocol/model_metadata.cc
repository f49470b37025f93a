#include "protocol/model_metadata.h"

namespace gradmill {

Digest data_digest(const JobSpecification& specification) {
  Sha256 hash;
  for (const BlobRef& shard : specification.shards) {
    hash.add(shard.digest.hex());
  }
  return hash.finish();
}

std::string topology_text(const ml::Topology& topology) {
  std::string text;
  for (const std::uint32_t units : topology.units) {
    text += (text.empty() ? "" : "-") + std::to_string(units);
  }
  return text;
}

}  // namespace gradmill
