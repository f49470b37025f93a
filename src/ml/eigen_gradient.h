// The gradient by Eigen's products: the formulas as they are, and fast enough to train with.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "ml/dropout.h"
#include "ml/sample_rows.h"
#include "ml/topology.h"
#include "ml/training_rule.h"

namespace gradmill::ml {

/// A perceptron, and where its tensors lie in a block of parameters.
struct PlacedNet {
  std::vector<LayerView> layers;
  Activation activation = Activation::kRelu;
  double label_smoothing = 0;
  Objective objective = Objective::kCrossEntropy;
};

/// Rows of a step.
template <class T>
struct RowBatch {
  const SampleRows<T>& samples;
  std::span<const std::uint32_t> rows;  ///< Their indices.
  Dropout dropout{};
};

/// Rows that the functions below take at a time.
inline constexpr std::size_t kEigenRows = 128;

/// As gradient_reference() for the rows of the batch: overwrites the tensors in `negative_gradient`
/// with minus the gradient of the loss summed over them, and returns the loss. Hidden units take no
/// part where the dropout leaves them out. The bits depend on eigen_id().
template <class T>
[[nodiscard]] double eigen_gradient(const PlacedNet& net,
                                    const RowBatch<T>& batch,
                                    const T* parameters,
                                    T* negative_gradient);

/// Rows one after the other, `stride` elements apart.
template <class T>
struct FeatureRows {
  const T* features = nullptr;
  std::size_t stride = 0;
  std::size_t rows = 0;
};

/// What the network says of each row [rows, outputs]: the probability of each class, all of them
/// NaN where values are too large, or the amounts. What it says of a row does not depend on other
/// rows.
template <class T>
void eigen_outputs(const PlacedNet& net,
                   const FeatureRows<T>& samples,
                   const T* parameters,
                   T* outputs);

/// Names the arithmetic: Eigen's version, and the instructions that it was compiled for.
[[nodiscard]] const char* eigen_id();

}  // namespace gradmill::ml
