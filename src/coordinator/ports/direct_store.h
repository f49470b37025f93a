// Lets nodes read and write the blobs of a cluster's store themselves.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/blob.h"
#include "base/signed_request.h"

namespace gradmill::coordinator {

/// Protects blobs from garbage collection for as long as any copy of it exists.
using BlobPin = std::shared_ptr<void>;

/// An upload that a node has yet to make. Destroying it unfinished deletes what has arrived.
struct DirectUpload {
  SignedRequest request;
  /// Returns the blob's pin, or null if the store does not have the object. Until the pin is
  /// released, the blob can be read, and a commit can refer to it without having its bytes.
  std::function<BlobPin()> finish;
};

/// Thread-safe. Methods throw like those of JobStore.
class DirectStore {
 public:
  virtual ~DirectStore() = default;

  /// Returns a request for a range of a referenced or pinned blob, or nullopt if that blob is not a
  /// single object.
  [[nodiscard]] virtual std::optional<SignedRequest> sign_read(const BlobRef& blob,
                                                               std::uint64_t offset,
                                                               std::uint64_t bytes) = 0;

  /// Allows one new object with this content. `md5` is its Payload::md5.
  [[nodiscard]] virtual DirectUpload begin_upload(const BlobRef& blob, const std::string& md5) = 0;

  /// Makes sign_read() know a blob for as long as its bytes exist, uploading it if necessary.
  virtual void lend(const Blob& blob) = 0;
};

}  // namespace gradmill::coordinator
