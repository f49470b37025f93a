// The compact form in which a model stores its embeddings. All functions are pure.
#pragma once

#include <cstddef>
#include <span>
#include <string>

#include "ml/training_config.h"

namespace gradmill::ml {

/// A matrix [rows, units] in 8 bits, without its rows of zeros. A value is (code - 128) times
/// 2^(exponent - 128), so packing an unpacked matrix changes nothing.
struct PackedEmbeddings {
  std::string exponents{};  ///< A byte per row, which is 0 if the row is omitted.
  std::string codes{};      ///< A byte per value of the other rows.

  /// `values` are finite. Each moves by at most 1/127 of the largest magnitude in its row.
  [[nodiscard]] static PackedEmbeddings of(std::span<const float> values, std::size_t units);
  /// Writes the matrix. Throws Error(kInvalidInput) if untrusted bytes do not have its size.
  void unpack(std::span<float> values) const;
};

/// Zeroes all but `rule.embeddings_kept` embeddings among the flat `parameters` of a network, and
/// rounds those to their packed form. `accumulators` are Adagrad's, [rows]. They estimate the
/// curvature of the loss, and so which rows matter least (LeCun et al. 1990).
void prune_embeddings(const TrainingConfig& rule,
                      std::span<const float> accumulators,
                      std::span<float> parameters);

}  // namespace gradmill::ml
