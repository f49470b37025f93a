#include "pipeline/embed/embedding_cache.h"

#include <cstdlib>
#include <cstring>

#include "base/cache_directory.h"
#include "base/disk_space.h"
#include "base/durable_file.h"
#include "base/error.h"
#include "base/mapped_file.h"
#include "ml/parameter_bytes.h"

namespace gradmill::pipeline {
namespace {

// The backbone's digest covers its own settings. Change this if training prepares items differently
// under the same settings, or if the format of a segment changes.
constexpr const char* kPreprocessingVersion = " preprocessing 2 ";

}  // namespace

std::vector<Blob> encode_segments(const Embeddings& embeddings) {
  constexpr std::size_t kSegmentBytes = std::size_t{8} << 20U;
  std::vector<Blob> segments;
  for (auto next = embeddings.begin(); next != embeddings.end();) {
    std::string keys;
    std::string values;
    for (; next != embeddings.end() && values.size() < kSegmentBytes; ++next) {
      keys += ml::bytes_from<std::uint8_t>(next->first.bytes);
      values += ml::bytes_from<float>(next->second);
    }
    segments.push_back(make_blob(keys + values));
  }
  return segments;
}

Embeddings find_in_segment(std::string_view segment,
                           const std::set<Digest>& keys,
                           std::uint32_t width) {
  const std::size_t bytes = embedding_layout(width).value_bytes();
  const std::size_t count = segment.size() / (Digest::kBytes + bytes);
  Embeddings found;
  for (std::size_t n = 0; n < count; ++n) {
    Digest key;
    std::memcpy(key.bytes.data(), segment.data() + n * Digest::kBytes, Digest::kBytes);
    if (keys.contains(key)) {
      found[key] =
          ml::parameters_from<float>(segment.substr(count * Digest::kBytes + n * bytes, bytes));
    }
  }
  return found;
}

std::string default_embedding_cache() {
  for (const auto& [variable, path] : {std::pair("GRADMILL_CACHE", "/features"),
                                       std::pair("XDG_CACHE_HOME", "/gradmill/features"),
                                       std::pair("HOME", "/.cache/gradmill/features")}) {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): gradmill's threads never modify the environment
    if (const char* const root = std::getenv(variable); root != nullptr && *root != '\0') {
      return std::string(root) + path;
    }
  }
  return "";
}

EmbeddingCache::EmbeddingCache(EmbeddingCacheOptions options, const SourcePlan& plan)
    : options_(std::move(options)), width_(plan.backbone_info.embedding) {
  if (!options_.directory.empty() && options_.bytes_max > 0) {
    directory_ =
        options_.directory + '/' +
        sha256(plan.backbone.value().digest.hex() + kPreprocessingVersion + plan.runtime).hex();
  }
}

Embeddings EmbeddingCache::find(const std::set<Digest>& keys) const {
  Embeddings all;
  for (const std::filesystem::path& path : cache_entries(directory_)) {
    if (all.size() == keys.size()) {
      break;
    }
    try {
      const SharedBytes segment = map_file(path);
      Embeddings found = find_in_segment(*segment, keys, width_);
      if (!found.empty() && path.filename() == sha256(*segment).hex()) {
        touch_cache_entry(path);
        all.merge(found);
      }
    } catch (const Error&) {  // Another process may have evicted it.
    }
  }
  return all;
}

void EmbeddingCache::add(Embeddings embeddings) const {
  if (directory_.empty()) {
    return;
  }
  std::set<Digest> keys;
  for (const auto& [key, embedding] : embeddings) {
    keys.insert(key);
  }
  for (const auto& [key, embedding] : find(keys)) {
    embeddings.erase(key);
  }
  for (const Blob& segment : encode_segments(embeddings)) {
    create_cache_directory(options_.directory);
    create_cache_directory(directory_);
    if (!has_space_for(directory_.native(), segment.ref.bytes)) {
      throw Error(ErrorCode::kFailed, "its disk is nearly full; free some space");
    }
    write_file_durably(directory_ / segment.ref.digest.hex(), {segment.bytes.get(), 1});
    evict_cache_entries(cache_entries(options_.directory), options_.bytes_max);
  }
}

}  // namespace gradmill::pipeline
