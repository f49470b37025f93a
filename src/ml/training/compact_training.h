// The part of a training step that is specific to networks with an InputLayout.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "ml/gradient/dropout.h"
#include "ml/inputs/compact_inputs.h"
#include "ml/inputs/embedding_optimizer.h"
#include "ml/training/input_scales.h"

namespace gradmill::ml {

/// Trains the embeddings and input scales during one task. Not thread-safe.
template <class T>
class CompactTraining {
 public:
  /// `inputs` must outlive this object. `relevance` is from input_relevance(), or empty.
  CompactTraining(const TrainingConfig& rule,
                  CompactInputs<T>& inputs,
                  std::span<const float> relevance);

  /// Puts the input stage into training mode for the step of `dropout`.
  void begin_step(const Dropout& dropout);
  /// Updates the scales and the input stage's `parameters`, which start at `offset`, and returns to
  /// inference mode. `factor` is the schedule's learning rate multiplier.
  void end_step(T* parameters, std::size_t offset, double factor, BatchOptimizer<T>& optimizer);
  [[nodiscard]] InputScales<T>& scales() { return scales_; }

  /// Returns the optimisers' state between two steps.
  [[nodiscard]] std::vector<T> state();
  /// Returns false if `state` has the wrong size.
  [[nodiscard]] bool restore(std::span<const T> state);

 private:
  CompactInputs<T>& inputs_;
  double embedding_rate_;
  double category_dropout_;
  double text_dropout_;
  EmbeddingOptimizer<T> embeddings_;
  InputScales<T> scales_;
  std::size_t waves_;  // The frequencies of all periodic embeddings.
  AlignedArray<T> periodic_gradient_;
};

/// Returns an upper bound on the size of CompactTraining::state().
[[nodiscard]] std::size_t compact_state_size_max(const TrainingConfig& rule);

extern template class CompactTraining<float>;
extern template class CompactTraining<double>;

}  // namespace gradmill::ml
