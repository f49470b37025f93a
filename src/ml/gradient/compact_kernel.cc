#include "ml/gradient/compact_kernel.h"

#include <algorithm>
#include <numeric>

namespace gradmill::ml {

template <class T>
CompactKernel<T>::CompactKernel(const MemberSpec& spec, Activation activation, const Kernels& set)
    : topology_(spec.topology),
      inputs_(spec, set),
      layers_(
          TrainingConfig{.topology = spec.topology, .activation = activation}, 1, &inputs_, set) {
  constexpr std::size_t kRowsPerPass = 128;  // Keeps the expanded rows in the cache.
  indices_.resize(kRowsPerPass);
  std::iota(indices_.begin(), indices_.end(), 0U);
}

template <class T>
AlignedArray<T> CompactKernel<T>::prepare(std::span<const T> flat) {
  auto block = AlignedArray<T>::uninitialized(layers_.size() + inputs_.size());
  inputs_.import_parameters(flat, block.data() + layers_.size());
  layers_.import_parameters(flat, block.data());
  layers_.freeze(block.data());
  return block;
}

template <class T>
void CompactKernel<T>::raw_outputs(const CompactRows& rows,
                                   std::size_t count,
                                   const T* prepared,
                                   T* result) {
  for (std::size_t first = 0; first < count; first += indices_.size()) {
    layers_.frozen_outputs(rows.from(first),
                           {indices_.data(), std::min(indices_.size(), count - first)},
                           prepared,
                           result + first * topology_.outputs());
  }
}

template class CompactKernel<float>;
template class CompactKernel<double>;

}  // namespace gradmill::ml
