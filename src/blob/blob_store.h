// Durable storage for immutable objects, in a directory or an S3-compatible service.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/blob.h"
#include "base/blob_buffer.h"
#include "base/error.h"
#include "base/signed_request.h"

namespace gradmill::blob {

/// A blob and the key to store it under.
struct Object {
  std::string key;
  Blob blob;
};

/// One entry of BlobStore::list().
struct ObjectInfo {
  std::string key;
  std::uint64_t bytes = 0;
};

/// Lets other machines transfer the objects of a store without credentials. Thread-safe. Methods
/// throw Error(kUnavailable) if the credentials cannot be renewed.
class Presigner {
 public:
  virtual ~Presigner() = default;

  /// Returns a GET of a range of at least one byte.
  [[nodiscard]] virtual SignedRequest sign_read(const std::string& key,
                                                std::uint64_t offset,
                                                std::uint64_t bytes) = 0;
  /// Returns a PUT that the service accepts only with this content; see content_md5().
  [[nodiscard]] virtual SignedRequest sign_write(const std::string& key,
                                                 const BlobRef& ref,
                                                 const std::string& md5) = 0;
};

/// Stores immutable objects by key. Thread-safe.
///
/// A key has the form `NAMESPACE/NAME`; both parts consist of lower-case letters, digits and `-`.
/// Methods throw Error(kUnavailable) if the service is unreachable after retries, and
/// Error(kFailed) for other failures, such as a full disk. Messages contain no credentials.
class BlobStore {
 public:
  virtual ~BlobStore() = default;

  /// Stores the objects durably. After a failure or crash, each object is complete or absent.
  virtual void put(std::span<const Object> objects) = 0;
  /// Streams an object into the empty `buffer`, or returns nullopt if there is none. Throws
  /// CorruptBlob if its size or SHA-256 digest differs from `expected`.
  [[nodiscard]] virtual std::optional<Blob> open_into(const std::string& key,
                                                      const BlobRef& expected,
                                                      BlobBuffer buffer) = 0;
  /// Like open_into(), with a buffer in memory.
  [[nodiscard]] std::optional<Blob> open(const std::string& key, const BlobRef& expected) {
    return open_into(key, expected, {});
  }
  /// Returns whether an object exists, without verifying its content.
  [[nodiscard]] virtual bool has(const std::string& key) = 0;
  /// Deletes an object. Does nothing if there is none.
  virtual void remove(const std::string& key) = 0;
  /// Lists the objects whose keys start with `key_namespace` and a slash, in no particular order.
  [[nodiscard]] virtual std::vector<ObjectInfo> list(const std::string& key_namespace) = 0;
  /// Returns null unless other machines can reach the objects over HTTP.
  [[nodiscard]] virtual Presigner* presigner() { return nullptr; }
};

/// Reports that a stored object does not match its SHA-256 digest.
class CorruptBlob final : public Error {
 public:
  explicit CorruptBlob(const std::string& message) : Error(ErrorCode::kFailed, message) {}
};

/// Opens the store at `location`: a directory, which is created if necessary, or
/// `s3://BUCKET[/PREFIX]`, which is configured as in load_aws_settings().
/// Throws Error(kInvalidInput) if the location is unusable, the bucket is missing or access is
/// denied.
[[nodiscard]] std::unique_ptr<BlobStore> open_blob_store(const std::string& location);

using StoreOpener = std::unique_ptr<BlobStore> (*)(const std::string& location);

/// Lets open_blob_store() open the locations that start with `scheme`, such as "s3://". An empty
/// scheme stands for paths. Thread-safe and idempotent.
void register_blob_store(std::string_view scheme, StoreOpener open);

}  // namespace gradmill::blob
