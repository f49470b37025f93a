// A disk cache of embeddings, keyed by item content, backbone and runtime.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/digest.h"

namespace gradmill::engine {

/// Embeddings by the SHA-256 of their item.
using Embeddings = std::map<Digest, std::vector<float>>;

/// Returns features/ under GRADMILL_CACHE, XDG_CACHE_HOME/gradmill or ~/.cache/gradmill, or an
/// empty string if the environment defines none of them.
[[nodiscard]] std::string default_feature_cache();

/// The cached embeddings of one backbone on one runtime: a directory of immutable segments.
///
/// A segment holds N keys followed by N embeddings, and is named after its own SHA-256. Processes
/// therefore share the directory without locks, and any file may be deleted at any time.
class FeatureCache {
 public:
  /// An empty `root` disables the cache. `width` is the number of floats in an embedding.
  FeatureCache(const std::string& root,
               const Digest& backbone,
               const std::string& runtime,
               std::uint32_t width);

  /// Returns the cached embeddings among `keys`. Ignores unreadable and corrupt segments.
  [[nodiscard]] Embeddings find(const std::set<Digest>& keys) const;

  /// Writes one segment atomically. Throws Error if the directory is not writable.
  void add(const Embeddings& embeddings) const;

 private:
  std::filesystem::path directory_;
  std::uint32_t width_;
};

}  // namespace gradmill::engine
