// The bulk results of tasks, which only other tasks read.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "base/blob.h"
#include "base/fields.h"

namespace gradmill {

/// Smaller blobs pass through the coordinator, which takes less time than a request to S3.
inline constexpr std::uint64_t kDirectBytesMin = std::uint64_t{64} << 10U;

/// A result that a node may put into the store itself. It then reaches its job with a pin instead
/// of bytes. Its digests are zero until hash_payload() is called, which a node does.
struct Payload {
  Blob blob{};
  /// If not empty, consecutive ranges of `blob` that different tasks read. One large object costs
  /// much less to store than many small ones.
  std::vector<BlobRef> slices{};
  std::string md5{};  ///< For an upload by the node; see TaskRequest::stores_payloads.

  /// Returns the slices or, if there are none, the blob itself. Throws Error(kInvalidInput) if they
  /// do not fit.
  [[nodiscard]] std::vector<Blob> parts() const;
};

/// Omits the bytes.
auto as_tuple(MaybeConst<Payload> auto& payload) {
  return std::tie(payload.blob.ref, payload.slices, payload.md5);
}

/// Returns a payload whose parts() are `parts`, of which there is at least one.
[[nodiscard]] Payload pack_payload(std::vector<std::string> parts);

/// Sets the digests that are zero.
void hash_payload(Payload& payload);

/// Returns whether payloads are so small that they travel inside a task's response.
[[nodiscard]] bool are_inline(std::span<const Payload> payloads);

}  // namespace gradmill
