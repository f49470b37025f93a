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
      scales_(rule, relevance, kernels()) {}

template <class T>
void CompactTraining<T>::begin_step(const Dropout& dropout) {
  inputs_.set_training({.category_dropout = category_dropout_,
                        .text_dropout = text_dropout_,
                        .random = SplitMix64(dropout.step_seed()),
                        .optimizer = &embeddings_});
}

template <class T>
void CompactTraining<T>::end_step(T* block, double factor, const BatchOptimizer<T>& optimizer) {
  const FlushSubnormals flush;
  embeddings_.step(block, embedding_rate_ * factor);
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
