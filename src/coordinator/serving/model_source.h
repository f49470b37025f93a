// Where model serving finds its models.
#pragma once

#include <memory>
#include <string>

#include "base/blob.h"
#include "protocol/prediction.h"

namespace gradmill::coordinator {

/// Looks up model versions. Thread-safe.
class ModelSource {
 public:
  virtual ~ModelSource() = default;

  /// Resolves NAME, NAME@VERSION or NAME@ALIAS. Called for every request, so it must be quick.
  /// Throws Error(kNotFound), or Error(kInvalidInput) if the reference is malformed.
  [[nodiscard]] virtual std::shared_ptr<const ServedModel> resolve(
      const std::string& reference) = 0;
  /// Loads a model file. Throws Error(kNotFound) if the version has been deleted.
  [[nodiscard]] virtual Blob file(const BlobRef& ref) = 0;
};

}  // namespace gradmill::coordinator
