#include "compute_node/worker/model_cache.h"

#include <fmt/format.h>

namespace gradmill::node {

void ModelCache::check_size(std::uint64_t bytes) const {
  if (bytes > bytes_max()) {
    throw ModelTooLarge(
        fmt::format("the model needs {} bytes; the node's limit is {} (its --model-cache-bytes)",
                    bytes,
                    bytes_max()));
  }
}

ModelPtr ModelCache::put(const Blob& file) {
  ModelPtr loaded = find(file.ref.digest);
  if (loaded == nullptr) {
    loaded = model::load_served_model(file.bytes);
    check_size(loaded->bytes());
    models_.put(file.ref.digest, loaded, loaded->bytes());
  }
  return loaded;
}

}  // namespace gradmill::node
