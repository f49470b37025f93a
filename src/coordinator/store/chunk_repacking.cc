#include "coordinator/store/chunk_repacking.h"

#include <algorithm>
#include <iterator>

#include "coordinator/store/blob_refs.h"
#include "coordinator/store/codec.h"

namespace gradmill::coordinator::storage {
namespace {

/// Adds a range, and merges it with those that it touches.
void add_live_range(LiveRanges& live, std::uint64_t begin, std::uint64_t end) {
  const auto after = live.upper_bound(end);
  while (after != live.begin() && std::prev(after)->second >= begin) {
    const auto touched = live.extract(std::prev(after));
    begin = std::min(begin, touched.key());
    end = std::max(end, touched.mapped());
  }
  live[begin] = end;
}

FileExtent packed_extent(const FileExtent& extent, const LiveRanges& live, const BlobRef& packed) {
  std::uint64_t offset = 0;
  for (const auto& [begin, end] : live) {
    if (begin <= extent.offset && extent.offset + extent.bytes <= end) {
      return {packed, offset + extent.offset - begin, extent.bytes};
    }
    offset += end - begin;
  }
  return extent;
}

}  // namespace

std::map<BlobRef, LiveRanges> find_sparse_chunks(SqlConnection& sql) {
  std::map<BlobRef, LiveRanges> chunks;
  sql.begin_read();
  schema::kFileExtents.scan(sql, [&](const Document& row) {
    for (const FileExtent& extent : deserialize<FileContent>(row.content)) {
      add_live_range(chunks[extent.chunk], extent.offset, extent.offset + extent.bytes);
    }
  });
  std::erase_if(
      chunks, [](const auto& chunk) { return chunk.second == LiveRanges{{0, chunk.first.bytes}}; });
  return chunks;
}

Blob pack_chunk(const Blob& sparse, const LiveRanges& live) {
  std::string bytes;
  for (const auto& [begin, end] : live) {
    bytes += sparse.bytes->substr(begin, end - begin);
  }
  return make_blob(std::move(bytes));
}

void move_extents(SqlConnection& sql,
                  const BlobRef& sparse,
                  const LiveRanges& live,
                  const BlobRef& packed) {
  constexpr std::string_view kPrefix = owner::kFile;
  // A file has one reference per extent, with the extent's index as its number.
  for (const Document& row :
       schema::kBlobRefs.select(sql, "WHERE content = $1", {sparse.digest.hex()})) {
    if (!row.name.starts_with(kPrefix)) {
      continue;
    }
    const FileRef file =
        parse_file_ref(std::string(kStoreScheme) + row.name.substr(kPrefix.size()));
    auto extents = deserialize<FileContent>(
        schema::kFileExtents.get(sql, file.name, file.version).value_or(""));
    FileExtent& extent = extents.at(static_cast<std::size_t>(row.number));
    extent = packed_extent(extent, live, packed);
    add_references(sql, row.name, {extent.chunk}, row.number);
    schema::kFileExtents.put(sql, {file.name, file.version, serialize(extents)});
  }
}

}  // namespace gradmill::coordinator::storage
