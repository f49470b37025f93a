// Helpers for the bytes that tasks produce.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "base/blob.h"
#include "base/blob_cache.h"
#include "base/error.h"
#include "protocol/task.h"

namespace gradmill::job {

/// Creates a blob with a size but a zero digest.
[[nodiscard]] inline Blob unhashed_blob(std::string bytes) {
  const BlobRef ref = {{}, bytes.size()};
  return {ref, share_bytes(std::move(bytes))};
}

/// Returns the bytes of an output that may have waited in the disk cache. Throws Error(kFailed) if
/// they have changed there. Reads all of them, so it belongs in a Computation.
[[nodiscard]] inline std::string_view verified_bytes(const Blob& output) {
  if (!BlobCache::is_intact(output.bytes)) {
    throw Error(ErrorCode::kFailed,
                "a cached task result is corrupt; check the disk of the coordinator's --cache-dir");
  }
  return *output.bytes;
}

/// Returns the number of slices in which a round's results are averaged on the nodes, if they have
/// `bytes` in total. Then no single link has to carry all of them.
[[nodiscard]] constexpr std::uint32_t slice_count(std::uint64_t bytes) {
  constexpr std::uint64_t kSliceBytes = std::uint64_t{2} << 20U;
  return static_cast<std::uint32_t>(std::clamp<std::uint64_t>(bytes / kSliceBytes, 1, kSlicesMax));
}

}  // namespace gradmill::job
