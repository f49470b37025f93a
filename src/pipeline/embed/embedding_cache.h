// A disk cache of embeddings, keyed by item content, backbone, preprocessing and runtime.
#pragma once

#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/digest.h"
#include "protocol/job_specification.h"

namespace gradmill::pipeline {

/// Embeddings by the SHA-256 of their item. Each is a row of embedding_layout(), so it ends with
/// its RowWarning.
using Embeddings = std::map<Digest, std::vector<float>>;

/// Serialises embeddings as segments of bounded size. A segment holds N keys, then N embeddings.
[[nodiscard]] std::vector<Blob> encode_segments(const Embeddings& embeddings);

/// Returns the embeddings among `keys` in a segment. `width` excludes the warning.
[[nodiscard]] Embeddings find_in_segment(std::string_view segment,
                                         const std::set<Digest>& keys,
                                         std::uint32_t width);

/// Returns features/ under GRADMILL_CACHE, XDG_CACHE_HOME/gradmill or ~/.cache/gradmill, or an
/// empty string if the environment defines none of them.
[[nodiscard]] std::string default_embedding_cache();

struct EmbeddingCacheOptions {
  std::string directory = default_embedding_cache();  ///< Empty disables the cache.
  std::uint64_t bytes_max = std::uint64_t{4}
                            << 30U;  ///< For all backbones together; 0 disables it.
};

/// The cached embeddings of one backbone on one runtime: a directory of immutable segments.
///
/// A segment is named after its own SHA-256. Threads and processes therefore share the directory
/// without locks, and any file may be deleted at any time.
class EmbeddingCache {
 public:
  /// `plan` must have a backbone.
  EmbeddingCache(EmbeddingCacheOptions options, const SourcePlan& plan);

  /// Returns the cached embeddings among `keys`. Ignores unreadable and corrupt segments.
  [[nodiscard]] Embeddings find(const std::set<Digest>& keys) const;

  /// Adds the embeddings that are new, and evicts the least recently used segments beyond the size
  /// limit. Throws Error if the directory is not writable.
  void add(Embeddings embeddings) const;

 private:
  EmbeddingCacheOptions options_;
  std::filesystem::path directory_;  // Empty if the cache is disabled.
  std::uint32_t width_;
};

}  // namespace gradmill::pipeline
