// Weight initialisation.
#pragma once

#include <string>
#include <vector>

#include "ml/training_config.h"

namespace gradmill::ml {

/// Returns random initial parameters for one network, in the layout of MemberSpec.
///
/// For full-batch gradient descent, weights and biases are uniform in [-0.01, 0.01). Otherwise
/// biases are 0 and weights are uniform in [-b, b), with b^2 = 6 / fan_in for ReLU layers (He et
/// al. 2015) and b^2 = 6 / (fan_in + fan_out) for all other layers (Glorot and Bengio 2010).
/// Embeddings are uniform in [-0.02, 0.02), and target statistics are 0.
///
/// Values are 53-bit doubles from MT19937, seeded with the low 32 bits of `rule.seed`. They are
/// drawn in the same order as in the original Python implementation: the last layer first,
/// and within a layer the biases, followed by the weights of each input.
template <class T>
[[nodiscard]] std::vector<T> initial_parameters(const TrainingConfig& rule);

extern template std::vector<float> initial_parameters(const TrainingConfig&);
extern template std::vector<double> initial_parameters(const TrainingConfig&);

/// Returns the initial parameters of all networks of a job, little endian, in the floating-point
/// type `rule.precision`.
[[nodiscard]] std::string initial_parameter_bytes(const TrainingConfig& rule);

}  // namespace gradmill::ml
