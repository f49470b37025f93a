#include "engine/embed/feature_cache.h"

#include <cstdlib>
#include <cstring>
#include <string_view>
#include <utility>

#include "base/durable_file.h"
#include "base/error.h"
#include "base/mapped_file.h"
#include "ml/parameter_bytes.h"

namespace gradmill::engine {
namespace {

/// Reads only the keys of a segment, unless one of them is wanted.
Embeddings find_in_segment(const std::filesystem::path& path,
                           const std::set<Digest>& keys,
                           std::size_t embedding_bytes) try {
  const SharedBytes segment = map_file(path);
  const std::size_t count = segment->size() / (Digest::kBytes + embedding_bytes);
  const std::string_view values = segment->substr(count * Digest::kBytes);
  Embeddings found;
  for (std::size_t n = 0; n < count; ++n) {
    Digest key;
    std::memcpy(key.bytes.data(), segment->data() + n * Digest::kBytes, Digest::kBytes);
    if (keys.contains(key)) {
      found[key] = ml::parameters_from<float>(values.substr(n * embedding_bytes, embedding_bytes));
    }
  }
  if (!found.empty() && path.filename() != sha256(*segment).hex()) {
    found.clear();
  }
  return found;
} catch (const Error&) {
  return {};
}

}  // namespace

std::string default_feature_cache() {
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

FeatureCache::FeatureCache(const std::string& root,
                           const Digest& backbone,
                           const std::string& runtime,
                           std::uint32_t width)
    : directory_(root.empty() ? "" : root + '/' + sha256(backbone.hex() + runtime).hex()),
      width_(width) {}

Embeddings FeatureCache::find(const std::set<Digest>& keys) const {
  Embeddings found;
  std::error_code failure;
  for (std::filesystem::directory_iterator entry(directory_, failure);
       entry != std::filesystem::directory_iterator() && found.size() < keys.size();
       entry.increment(failure)) {
    found.merge(find_in_segment(entry->path(), keys, width_ * sizeof(float)));
  }
  return found;
}

void FeatureCache::add(const Embeddings& embeddings) const {
  if (directory_.empty() || embeddings.empty()) {
    return;
  }
  std::string segment;
  for (const auto& [key, embedding] : embeddings) {
    segment += ml::bytes_from<std::uint8_t>(key.bytes);
  }
  for (const auto& [key, embedding] : embeddings) {
    segment += ml::bytes_from<float>(embedding);
  }
  std::error_code failure;  // The write reports a missing directory.
  std::filesystem::create_directories(directory_, failure);
  const std::string_view content = segment;
  write_file_durably(directory_ / sha256(content).hex(), {&content, 1});
}

}  // namespace gradmill::engine
