// Divides files into the chunks that are uploaded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace gradmill::client {

/// A byte range that a file and a chunk have in common. `file` and `chunk` are indices.
struct Segment {
  std::size_t file = 0;
  std::uint64_t file_offset = 0;
  std::size_t chunk = 0;
  std::size_t chunk_offset = 0;
  std::size_t bytes = 0;

  bool operator==(const Segment&) const = default;
};

/// The segments of an upload, indexed both ways and sorted by offset.
struct ChunkPlan {
  std::vector<std::vector<Segment>> by_file;
  std::vector<std::vector<Segment>> by_chunk;
};

/// Assigns files of the given sizes to chunks of at most `chunk_bytes`.
///
/// Small files share chunks (next-fit packing), which saves a call and an fsync per file. A file
/// larger than a quarter of a chunk shares none, so the store can deduplicate it across uploads.
[[nodiscard]] ChunkPlan plan_chunks(std::span<const std::uint64_t> sizes, std::size_t chunk_bytes);

}  // namespace gradmill::client
