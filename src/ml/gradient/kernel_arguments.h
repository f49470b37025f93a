// Conversion of training settings to kernel arguments.
#pragma once

#include "ml/kernel/kernel_table.h"
#include "ml/training_config.h"

namespace gradmill::ml {

/// Converts an activation function to the enum value that the SIMD kernels use for it.
[[nodiscard]] constexpr KernelActivation kernel_activation(Activation activation) {
  switch (activation) {
    case Activation::kRelu:
      return KernelActivation::kRelu;
    case Activation::kTanh:
      return KernelActivation::kTanh;
    case Activation::kSigmoid:
      return KernelActivation::kSigmoid;
    case Activation::kMlPy:
      return KernelActivation::kMlPy;
  }
  return KernelActivation::kIdentity;
}

/// Returns the target probabilities of the true class and the other classes under label smoothing.
template <class T>
[[nodiscard]] Targets<T> smoothed_targets(double label_smoothing, std::size_t classes) {
  const double off = label_smoothing / static_cast<double>(classes);
  return {static_cast<T>(1 - label_smoothing + off), static_cast<T>(off)};
}

}  // namespace gradmill::ml
