// Reference implementation of the gradient kernels: plain loops, one sample at a time.
#pragma once

#include <span>

#include "ml/gradient/dropout.h"
#include "ml/shard.h"
#include "ml/topology.h"
#include "ml/training_config.h"

namespace gradmill::ml {

/// Regularisation settings that affect the gradient. Weight decay is applied by the optimiser.
struct Regularization {
  double label_smoothing = 0;
  Dropout dropout{};
};

/// Returns the loss summed over all rows of `shard` and fills `negative_gradient`. `parameters` and
/// `negative_gradient` are flat vectors of each layer's weights and biases. Features are not
/// standardised. Tests and benchmarks compare the optimised kernels with this function.
template <class T>
[[nodiscard]] double gradient_reference(const Topology& topology,
                                        Activation activation,
                                        const Regularization& regularization,
                                        const Shard& shard,
                                        std::span<const T> parameters,
                                        std::span<T> negative_gradient);

/// Counts the misclassified rows of `shard`. A row whose logits overflow counts as misclassified.
template <class T>
[[nodiscard]] std::size_t count_errors_reference(const Topology& topology,
                                                 Activation activation,
                                                 const Shard& shard,
                                                 std::span<const T> parameters);

}  // namespace gradmill::ml
