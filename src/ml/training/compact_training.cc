#include "ml/training/compact_training.h"

#include <algorithm>
#include <utility>

#include "ml/numerics/flush_subnormals.h"

namespace gradmill::ml {

template <class T>
CompactTraining<T>::CompactTraining(const TrainingConfig& rule,
                                    CompactInputs<T>& inputs,
                                    std::span<const float> relevance)
    : inputs_(inputs),
      embedding_rate_(rule.embedding_rate),
      category_dropout_(rule.category_dropout),
      text_dropout_(rule.text_dropout),
      embeddings_(rule.inputs.embedding_rows(), rule.topology.units[1], kernels()),
      scales_(rule, relevance, kernels()),
      waves_(rule.inputs.periodic_fields() * kFrequencies),
      periodic_gradient_(inputs.periodic_size()) {
  std::ranges::fill(embeddings_.state(), static_cast<T>(rule.embedding_damping));
}

template <class T>
void CompactTraining<T>::begin_step(const Dropout& dropout) {
  inputs_.set_training({.category_dropout = category_dropout_,
                        .text_dropout = text_dropout_,
                        .random = SplitMix64(dropout.step_seed()),
                        .optimizer = &embeddings_,
                        .periodic_gradient = periodic_gradient_.data()});
}

template <class T>
void CompactTraining<T>::end_step(T* parameters,
                                  std::size_t offset,
                                  double factor,
                                  BatchOptimizer<T>& optimizer) {
  const FlushSubnormals flush;
  constexpr double kWeightRateFactor = 0.3;
  const std::span<T> gradient = periodic_gradient_.span();
  const auto update = [&](std::size_t first, std::size_t end, std::size_t fan_in, double rate) {
    optimizer.update_chunk(
        parameters, gradient.data() + first, offset + first, end - first, fan_in, rate);
  };
  update(0, 2 * waves_, 0, 1);  // Like biases, frequencies and phases do not decay.
  update(2 * waves_, gradient.size(), kFrequencies, kWeightRateFactor);
  std::ranges::fill(gradient, T(0));
  embeddings_.step(parameters + offset + gradient.size(), embedding_rate_ * factor);
  scales_.end_step(factor, optimizer);
  inputs_.set_training({});
}

template <class T>
std::vector<T> CompactTraining<T>::state() {
  std::vector<T> all;
  for (const std::span<T> part : {embeddings_.state(), scales_.state()}) {
    all.insert(all.end(), part.begin(), part.end());
  }
  return all;
}

template <class T>
bool CompactTraining<T>::restore(std::span<const T> state) {
  if (state.size() != embeddings_.state().size() + scales_.state().size()) {
    return false;
  }
  for (const std::span<T> part : {embeddings_.state(), scales_.state()}) {
    std::copy_n(state.begin(), part.size(), part.begin());
    state = state.subspan(part.size());
  }
  return true;
}

std::size_t compact_state_size_max(const TrainingConfig& rule) {
  return rule.inputs.embedding_rows() +
         InputScales<float>::kStateRows * rounded_up(rule.inputs.dense_inputs(), kLanes<float>);
}

template class CompactTraining<float>;
template class CompactTraining<double>;

}  // namespace gradmill::ml
