// The buckets that this process can reach with its own AWS settings.
#pragma once

#include "base/blob_cache.h"
#include "blob/s3_buckets.h"

namespace gradmill::pipeline {

/// Caches what it reads on disk, because training passes over its data more than once.
[[nodiscard]] inline std::shared_ptr<Buckets> own_buckets() {
  struct Parts {
    blob::S3Buckets source;
    BlobCache cache;
    CachingBuckets buckets{source, cache};
  };
  const auto parts = std::make_shared<Parts>();
  return {parts, &parts->buckets};
}

}  // namespace gradmill::pipeline
