#include "pipeline/split/manifest.h"

#include <algorithm>
#include <set>

#include "base/binary_codec.h"
#include "base/environment.h"
#include "base/number.h"
#include "protocol/file_name.h"

namespace gradmill::pipeline {

auto as_tuple(MaybeConst<ManifestImage> auto& image) {
  return std::tie(image.name, image.label, image.content);
}

auto as_tuple(MaybeConst<Manifest> auto& data) {
  return std::tie(data.files.training,
                  data.files.validation,
                  data.files.ignored,
                  data.contents,
                  data.objects,
                  data.sources,
                  data.parsed_training,
                  data.parsed_validation,
                  data.has_appended_weights,
                  data.limits,
                  data.partition_bytes,
                  data.validation_rows,
                  data.images,
                  data.training_images,
                  data.unlabelled_images,
                  data.warnings);
}

std::uint64_t default_partition_bytes() {
  const std::string given = environment_variable("GRADMILL_TEST_PARTITION_BYTES").value_or("");
  return std::max(1U, parse_integer<std::uint32_t>(given).value_or(8U << 20U));
}

std::vector<BlobRef> Manifest::blobs() const {
  std::set<BlobRef> all;
  const auto add = [&](const FileContent& content) {
    for (const FileExtent& extent : content) {
      all.insert(extent.chunk);
    }
  };
  for (const auto& [path, content] : contents) {
    add(content);
  }
  for (const ManifestImage& image : images) {
    add(image.content);
  }
  for (const auto* const table : {&parsed_training, &parsed_validation}) {
    for (const Partition& partition : *table ? (*table)->partitions : std::vector<Partition>()) {
      std::ranges::transform(partition.chunks(), std::inserter(all, all.end()), &Blob::ref);
    }
  }
  return {all.begin(), all.end()};
}

std::string Manifest::encode() const { return encode_binary(*this); }

Manifest Manifest::decode(std::string_view bytes) {
  auto manifest = decode_binary<Manifest>(bytes);
  BinaryReader::require(manifest.images.empty() != manifest.files.training.empty() &&
                        manifest.partition_bytes > 0 &&
                        manifest.training_images <= manifest.images.size());
  std::uint64_t total = 0;
  for (const ObjectVersion& object : manifest.objects) {
    constexpr std::uint64_t kObjectBytesMax = std::uint64_t{4} << 40U;  // Bounds the chunks.
    BinaryReader::require(std::ranges::any_of(manifest.sources, [&](const std::string& source) {
      return is_within(object.url, source);
    }));
    require_input(object.bytes <= kObjectBytesMax && (total += object.bytes) <= kObjectBytesMax,
                  "the table has more than 4 TiB; name a longer prefix");
  }
  return manifest;
}

PackedItems pack_items(const ItemSet& items) {
  PackedItems packed;
  const auto by_chunk = std::make_shared<std::map<BlobRef, ItemSet>>();
  for (auto first = items.begin(), end = first; end != items.end(); first = end) {
    Sha256 hash;
    BlobRef chunk;
    std::vector<FileExtent> extents;
    for (; end != items.end() && chunk.bytes < kFileChunkBytesMax; ++end) {
      const std::string bytes = end->read();
      hash.add(bytes);
      extents.push_back({{}, chunk.bytes, bytes.size()});
      chunk.bytes += bytes.size();
    }
    chunk.digest = hash.finish();
    for (const FileExtent& extent : extents) {
      packed.contents.emplace_back(extent.bytes == 0 ? 0 : 1,
                                   FileExtent{chunk, extent.offset, extent.bytes});
    }
    if (chunk.bytes > 0 && by_chunk->try_emplace(chunk, first, end).second) {
      packed.chunks.push_back(chunk);
    }
  }
  packed.load = [by_chunk](const BlobRef& ref) {
    if (!by_chunk->contains(ref)) {
      throw blob_not_found(ref);
    }
    const ItemSet& members = by_chunk->at(ref);
    std::string bytes;
    for (const Item& item : members) {
      bytes += item.read();
    }
    Blob chunk = make_blob(std::move(bytes));
    if (chunk.ref != ref) {
      throw Error(ErrorCode::kFailed,
                  "a file from " + members.front().name + " to " + members.back().name +
                      " changed while it was being read; try again");
    }
    return chunk;
  };
  return packed;
}

}  // namespace gradmill::pipeline
