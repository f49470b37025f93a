// On-demand access to blobs, wherever they are kept.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "base/blob.h"
#include "base/error.h"

namespace gradmill {

/// Returns a blob's content, possibly after slow I/O. Throws Error(kNotFound) if the blob does not
/// exist, and Error(kUnavailable) if a later call may succeed.
using BlobLoader = std::function<Blob(const BlobRef&)>;

/// Returns the error for a blob that does not exist.
[[nodiscard]] inline Error blob_not_found(const BlobRef& ref) {
  return {ErrorCode::kNotFound, "the blob " + ref.digest.hex() + " was not found"};
}

/// Returns a thread-safe loader that shares ownership of `blobs`.
[[nodiscard]] inline BlobLoader loader_of(const std::vector<Blob>& blobs) {
  const auto contents = std::make_shared<std::map<BlobRef, SharedBytes>>();
  for (const Blob& blob : blobs) {
    contents->emplace(blob.ref, blob.bytes);
  }
  return [contents](const BlobRef& ref) {
    const auto found = contents->find(ref);
    if (found == contents->end()) {
      throw blob_not_found(ref);
    }
    return Blob{ref, found->second};
  };
}

}  // namespace gradmill
