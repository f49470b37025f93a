#include "client/sdk/files/chunk_plan.h"

#include <algorithm>

namespace gradmill::client {

ChunkPlan plan_chunks(std::span<const std::uint64_t> sizes, std::size_t chunk_bytes) {
  ChunkPlan plan;
  plan.by_file.resize(sizes.size());
  const auto add = [&](const Segment& segment) {
    plan.by_chunk.resize(std::max(plan.by_chunk.size(), segment.chunk + 1));
    plan.by_chunk[segment.chunk].push_back(segment);
    plan.by_file[segment.file].push_back(segment);
  };
  std::size_t shared_chunk = 0;
  std::size_t shared_free = 0;
  for (std::size_t file = 0; file < sizes.size(); ++file) {
    const std::uint64_t size = sizes[file];
    if (size > chunk_bytes / 4) {
      for (std::uint64_t offset = 0; offset < size; offset += chunk_bytes) {
        add({file, offset, plan.by_chunk.size(), 0, std::min(chunk_bytes, size - offset)});
      }
    } else if (size > 0) {
      if (size > shared_free) {
        shared_chunk = plan.by_chunk.size();
        shared_free = chunk_bytes;
      }
      add({file, 0, shared_chunk, chunk_bytes - shared_free, size});
      shared_free -= size;
    }
  }
  return plan;
}

}  // namespace gradmill::client
