// Conversion of a shard to the memory layout of a kernel.
#pragma once

#include <cstddef>
#include <string>
#include <variant>

#include "ml/inputs/sample_blocks.h"
#include "ml/inputs/sample_rows.h"
#include "ml/shard.h"
#include "ml/training_config.h"

namespace gradmill::ml {

/// A data shard converted to the memory layout and floating-point type used for training.
/// Immutable, so threads may share it.
struct Samples {
  std::variant<SampleBlocks<float>, SampleBlocks<double>, SampleRows<float>, SampleRows<double>>
      layout;

  [[nodiscard]] std::size_t bytes() const {
    return std::visit([](const auto& samples) { return samples.bytes(); }, layout);
  }
};

/// Returns whether the training configuration `rule` uses BlockKernel, the gradient implementation
/// that is vectorised across samples. BlockKernel handles full-batch training of small classifiers
/// without label smoothing, unless the Eigen implementation is selected.
[[nodiscard]] bool uses_blocks(const TrainingConfig& rule);

/// Standardises `shard` and converts it to the memory layout and precision that the training
/// configuration `rule` needs.
[[nodiscard]] Samples prepare_samples(const BorrowedShard& shard, const TrainingConfig& rule);

/// Returns a cache key for preprocessed training data. Training configurations with equal keys can
/// share the result of prepare_samples().
[[nodiscard]] std::string samples_key(const TrainingConfig& rule);

}  // namespace gradmill::ml
