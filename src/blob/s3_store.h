// A blob store in a bucket of an S3-compatible service.
#pragma once

#include <memory>

#include "blob/blob_store.h"
#include "blob/s3_config.h"

namespace gradmill::blob {

/// Opens a store that keeps each object under the S3 key PREFIX/KEY.
///
/// A crash can leave an incomplete multipart upload, which is not visible as an object; the bucket
/// should have a lifecycle rule that aborts them. Throws Error(kInvalidInput) if the bucket is
/// missing or cannot be listed, and Error(kUnavailable) if the service is unreachable.
[[nodiscard]] std::unique_ptr<BlobStore> open_s3_store(S3Config config);

/// Lets open_blob_store() open s3:// URLs. Thread-safe and idempotent.
void register_s3_store();

}  // namespace gradmill::blob
