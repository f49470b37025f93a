// The models that a node has loaded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/blob.h"
#include "base/error.h"
#include "base/lru_cache.h"
#include "model/model.h"

namespace gradmill::node {

using ModelPtr = std::shared_ptr<const model::Model>;

/// A model exceeds the node's limit, which the message names.
class ModelTooLarge final : public Error {
 public:
  explicit ModelTooLarge(const std::string& what) : Error(ErrorCode::kInvalidInput, what) {}
};

/// An LRU cache of models, keyed by the digest of the model file. It rejects a model that exceeds
/// its capacity, because that model would have to be uploaded for every request. Thread-safe.
class ModelCache {
 public:
  explicit ModelCache(std::uint64_t bytes_max) : models_(bytes_max) {}

  [[nodiscard]] std::uint64_t bytes_max() const noexcept { return models_.capacity(); }
  /// Throws ModelTooLarge if a model of this size does not fit.
  void check_size(std::uint64_t bytes) const;
  /// Loads a model file unless it is cached. Throws Error(kInvalidInput) or ModelTooLarge.
  ModelPtr put(const Blob& file);
  /// Returns a cached model, or null.
  [[nodiscard]] ModelPtr find(const Digest& file) { return models_.find(file); }
  /// Lists up to `limit` models, most recently used first.
  [[nodiscard]] std::vector<Digest> list(std::size_t limit) { return models_.keys(limit); }

 private:
  LruCache<Digest, model::Model> models_;
};

}  // namespace gradmill::node
