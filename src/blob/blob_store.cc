#include "blob/blob_store.h"

#include <cstdlib>

#include "base/buckets.h"
#include "blob/directory_store.h"
#include "blob/s3_config.h"
#include "blob/s3_store.h"

namespace gradmill::blob {

std::unique_ptr<BlobStore> open_blob_store(const std::string& location) {
  if (location.starts_with(kS3Scheme)) {
    return open_s3_store(make_s3_config(location, std::getenv));
  }
  if (location.empty() || location.contains("://")) {
    throw invalid_input(
        "the blob store must be a directory or s3://BUCKET[/PREFIX]; "
        "set AWS_ENDPOINT_URL to select an S3-compatible service");
  }
  return open_directory_store(location);
}

}  // namespace gradmill::blob
