#include "blob/blob_store.h"

#include <map>
#include <mutex>

namespace gradmill::blob {
namespace {

struct StoreRegistry {
  std::mutex mutex;
  std::map<std::string, StoreOpener> by_scheme;
};

StoreRegistry& store_registry() {
  static StoreRegistry registry;
  return registry;
}

StoreOpener find_opener(const std::string& location) {
  const std::size_t end = location.find("://");
  const std::string scheme = end == std::string::npos ? "" : location.substr(0, end + 3);
  StoreRegistry& registry = store_registry();
  const std::lock_guard lock(registry.mutex);
  if (location.empty() || !registry.by_scheme.contains(scheme)) {
    throw invalid_input(
        "the blob store must be a directory or s3://BUCKET[/PREFIX]; "
        "set AWS_ENDPOINT_URL to select an S3-compatible service");
  }
  return registry.by_scheme.at(scheme);
}

}  // namespace

void register_blob_store(std::string_view scheme, StoreOpener open) {
  StoreRegistry& registry = store_registry();
  const std::lock_guard lock(registry.mutex);
  registry.by_scheme[std::string(scheme)] = open;
}

std::unique_ptr<BlobStore> open_blob_store(const std::string& location) {
  return find_opener(location)(location);
}

}  // namespace gradmill::blob
