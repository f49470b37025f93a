// Removes deleted files from the chunks that they shared with other files.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/blob.h"
#include "coordinator/store/sql/connection.h"

namespace gradmill::coordinator::storage {

/// The bytes of a chunk that files use: disjoint ranges, as a map from begin to end.
using LiveRanges = std::map<std::uint64_t, std::uint64_t>;

/// Returns the chunks of which files use some bytes, but not all.
[[nodiscard]] std::map<BlobRef, LiveRanges> find_sparse_chunks(SqlConnection& sql);

/// Returns the concatenation of a chunk's live ranges.
[[nodiscard]] Blob pack_chunk(const Blob& sparse, const LiveRanges& live);

/// Points the files that use `sparse` to its pack_chunk(), in a write transaction. An extent
/// outside `live` was committed meanwhile, and stays as it is.
void move_extents(SqlConnection& sql,
                  const BlobRef& sparse,
                  const LiveRanges& live,
                  const BlobRef& packed);

}  // namespace gradmill::coordinator::storage
