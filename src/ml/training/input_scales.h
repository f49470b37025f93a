// Soft feature selection in the first layer.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "ml/gradient/gradient_kernel.h"
#include "ml/numerics/aligned.h"
#include "ml/training/optimizer.h"

namespace gradmill::ml {

/// Trains the first layer's weights with Adam as if each input were multiplied by a learned scale
/// (Holzmueller et al. 2024) and by its fixed relevance, with an L1 proximal step.
///
/// The stored weights are the products of scales and weights, so the network needs no extra layer.
/// An input's scale multiplies the learning rate of its weights, and a change of the scale reaches
/// them with their next update. Only update_chunk() may be called concurrently.
template <class T>
class InputScales {
 public:
  using Chunk = typename GradientKernel<T>::Chunk;

  /// `relevance` has a positive factor per input, or is empty.
  InputScales(const TrainingConfig& rule, std::span<const float> relevance, const Kernels& set);

  /// Returns whether update_chunk() replaces the optimiser's update for a chunk of a BatchKernel.
  [[nodiscard]] bool covers(const Chunk& chunk) const {
    return is_enabled_ && chunk.offset < inputs_ * units_;
  }
  void update_chunk(T* parameters, const Chunk& chunk, BatchOptimizer<T>& optimizer);
  /// Updates the scales after all chunks. `factor` is the schedule's learning rate multiplier.
  void end_step(double factor, const BatchOptimizer<T>& optimizer);

  /// Returns what is carried from one step to the next: kStateRows padded values per input.
  [[nodiscard]] std::span<T> state() { return state_.span(); }
  enum StateRow : std::size_t {
    kScales,
    kRatios,
    kGains,
    kFirstMoments,
    kSecondMoments,
    kStateRows
  };

 private:
  [[nodiscard]] T* row(StateRow which) { return state_.data() + which * stride_; }

  const KernelTable<T>& table_;
  bool is_enabled_;
  double scale_rate_;
  double weight_rate_;
  T l1_;
  std::size_t inputs_;
  std::size_t units_;   // Padded.
  std::size_t stride_;  // The padded inputs.
  std::vector<T> relevance_;
  AlignedArray<T> state_;
  // ScaledRows::products, [panels][stride_]. Adding the panels in order keeps the result
  // independent of the threads.
  AlignedArray<T> products_;
};

extern template class InputScales<float>;
extern template class InputScales<double>;

}  // namespace gradmill::ml
