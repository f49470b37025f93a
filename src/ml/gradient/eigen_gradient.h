// An MLP's forward and backward pass as Eigen matrix expressions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <tuple>
#include <vector>

#include "ml/gradient/dropout.h"
#include "ml/inputs/sample_rows.h"
#include "ml/topology.h"
#include "ml/training_config.h"

namespace gradmill::ml {

/// Describes an MLP and the offsets of its tensors in a parameter buffer.
struct NetworkLayout {
  std::vector<LayerView> layers;
  Activation activation = Activation::kRelu;
  double label_smoothing = 0;
  Objective objective = Objective::kCrossEntropy;
};

/// The training rows of one optimiser step.
template <class T>
struct RowBatch {
  const SampleRows<T>& samples;
  std::span<const std::uint32_t> rows;  ///< The indices of the samples in the mini-batch.
  Dropout dropout{};
};

/// A view of a row-major feature matrix whose rows start `stride` elements apart.
template <class T>
struct FeatureRows {
  const T* features = nullptr;
  std::size_t stride = 0;
  std::size_t rows = 0;
};

/// Selects the output layer's raw values (logits or regression outputs) or their softmax.
enum class OutputKind { kRaw, kProbabilities };

/// The forward and backward pass in one precision. Both functions are thread-safe.
template <class T>
struct EigenPasses {
  /// Returns the loss summed over `batch` and adds its negative gradient to `negative_gradient`,
  /// which has the layout of `parameters`. Applies the batch's dropout to hidden units.
  double (*gradient)(const NetworkLayout& net,
                     const RowBatch<T>& batch,
                     const T* parameters,
                     T* negative_gradient);
  /// Runs the forward pass and writes `outputs`, [rows, output units]. Numeric overflow gives
  /// non-finite values. A row's result does not depend on the other rows.
  void (*outputs)(const NetworkLayout& net,
                  const FeatureRows<T>& samples,
                  const T* parameters,
                  OutputKind kind,
                  T* outputs);
};

/// The passes as compiled for one instruction set; see Kernels::eigen.
struct EigenKernels {
  /// Eigen's version and the instruction set, which together determine how results are rounded.
  const char* id;
  std::tuple<EigenPasses<float>, EigenPasses<double>> passes;
};

}  // namespace gradmill::ml
