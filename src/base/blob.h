// Blobs: immutable bytes identified by their digest. Shards, weights and weight updates are blobs.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/digest.h"

namespace gradmill {

/// Immutable bytes with shared ownership. The owner behind the view is a string or a read-only file
/// mapping, and lives as long as any copy of the pointer.
using SharedBytes = std::shared_ptr<const std::string_view>;

/// Moves `bytes` into shared ownership.
[[nodiscard]] inline SharedBytes share_bytes(std::string bytes) {
  const auto owner = std::make_shared<std::pair<std::string, std::string_view>>();
  owner->first = std::move(bytes);
  owner->second = owner->first;
  return {owner, &owner->second};
}

/// Identifies a blob by its SHA-256 digest and its size.
struct BlobRef {
  Digest digest;
  std::uint64_t bytes = 0;

  friend auto operator<=>(const BlobRef&, const BlobRef&) = default;
};

struct BlobOrigin;

/// A blob and its content. Copies share the content, so they are cheap and thread-safe.
struct Blob {
  BlobRef ref;
  SharedBytes bytes;  ///< Null if the content is elsewhere; see load_blob().
  /// Set if the blob is a range of something larger, and so is not stored under its own digest.
  std::shared_ptr<const BlobOrigin> origin{};
  std::shared_ptr<void> pin{};  ///< Keeps a blob in the store although no commit refers to it yet.
};

/// Creates a blob in memory and computes its digest.
[[nodiscard]] inline Blob make_blob(std::string bytes) {
  Blob blob;
  blob.ref = {sha256(bytes), bytes.size()};
  blob.bytes = share_bytes(std::move(bytes));
  return blob;
}

}  // namespace gradmill
