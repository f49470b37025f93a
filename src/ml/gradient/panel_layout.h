// The memory layout of BatchKernel's parameters.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "ml/gradient/gradient_kernel.h"
#include "ml/topology.h"

namespace gradmill::ml {

/// The location of one layer's weights and biases in the parameter buffer. The weights come
/// first, grouped into panels of adjacent output units: [panel][inputs][panel width].
/// network/packed_network.cc and input_scales.cc rely on this layout.
struct PanelLayer {
  std::size_t in;
  std::size_t out;
  std::size_t vectors;  // SIMD vectors needed for `out` units
  std::size_t weight;   // offset of the weights, in elements
  std::size_t bias;     // offset of the biases, in elements
};

/// Places an MLP's parameters in a padded buffer, and divides the buffer into chunks. Immutable.
template <class T>
class PanelLayout {
 public:
  using Chunk = typename GradientKernel<T>::Chunk;
  /// A range of parameters whose gradient one thread computes. For weights, it also records where
  /// the range lies in the layer's weight matrix.
  struct Work {
    Chunk chunk;
    std::size_t unit = 0;
    std::size_t width = 0;  // units of the panel
    std::size_t first_in = 0;
    std::size_t inputs = 0;
  };

  explicit PanelLayout(const Topology& topology);

  [[nodiscard]] const Topology& topology() const { return topology_; }
  /// Returns the number of elements in the buffer, including padding.
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::size_t layer_count() const { return layers_.size(); }
  [[nodiscard]] const PanelLayer& layer(std::size_t n) const { return layers_[n]; }
  /// Returns the chunks of layer n: the weights, then the biases.
  [[nodiscard]] const std::vector<Work>& work(std::size_t n) const { return work_[n]; }
  [[nodiscard]] std::size_t chunk_count() const { return chunk_count_; }
  [[nodiscard]] std::size_t max_chunk_size() const { return max_chunk_size_; }

  /// Implement the GradientKernel functions of the same names.
  void import_parameters(std::span<const T> flat, T* block) const;
  void export_parameters(const T* block, std::span<T> flat) const;

 private:
  void plan_work(std::size_t n);

  Topology topology_;
  std::size_t size_ = 0;
  std::vector<PanelLayer> layers_;
  std::vector<std::vector<Work>> work_;  // per layer
  std::size_t chunk_count_ = 0;
  std::size_t max_chunk_size_ = 0;
};

extern template class PanelLayout<float>;
extern template class PanelLayout<double>;

}  // namespace gradmill::ml
