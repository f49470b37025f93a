// Inference on compact rows.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "ml/gradient/batch_kernel.h"
#include "ml/inputs/compact_inputs.h"
#include "ml/member_spec.h"
#include "ml/numerics/aligned.h"

namespace gradmill::ml {

/// Computes the outputs of networks that have one topology and one non-empty InputLayout, with the
/// arithmetic of training. A row's result does not depend on the other rows. Not thread-safe.
template <class T>
class CompactKernel {
 public:
  /// Throws Error(kInvalidInput) if the layout does not match the topology.
  CompactKernel(const MemberSpec& spec, Activation activation, const Kernels& set = kernels());

  /// Converts a member's flat parameters, [spec.parameter_size()], for raw_outputs(). All kernels
  /// of the same topology and layout can share the result.
  [[nodiscard]] AlignedArray<T> prepare(std::span<const T> flat);

  /// Writes the last layer's values for the first `count` of `rows` to `result`, [count, outputs].
  void raw_outputs(const CompactRows& rows, std::size_t count, const T* prepared, T* result);

 private:
  Topology topology_;
  CompactInputs<T> inputs_;
  BatchKernel<T> layers_;
  std::vector<std::uint32_t> indices_;
};

extern template class CompactKernel<float>;
extern template class CompactKernel<double>;

}  // namespace gradmill::ml
