#include "ml/inputs/embedding_optimizer.h"

#include <algorithm>
#include <utility>

namespace gradmill::ml {

template <class T>
EmbeddingOptimizer<T>::EmbeddingOptimizer(std::size_t rows, std::size_t units, const Kernels& set)
    : table_(set.table<T>()),
      units_(units),
      stride_(rounded_up(units, kLanes<T>)),
      accumulators_(rows),
      slot_of_row_(rows, kUntouched) {}

template <class T>
void EmbeddingOptimizer<T>::accumulate(const TokenRows& tokens, const UnitPanels<T>& deltas) {
  slot_tokens_.assign(tokens.tokens, tokens.tokens + tokens.starts[tokens.rows]);
  for (Token& token : slot_tokens_) {
    std::uint32_t& slot = slot_of_row_[token.row];
    if (slot == kUntouched) {
      slot = static_cast<std::uint32_t>(row_of_slot_.size());
      row_of_slot_.push_back(token.row);
    }
    token.row = slot;
  }
  if (negative_gradient_.size() < row_of_slot_.size() * stride_) {
    AlignedArray<T> larger(2 * row_of_slot_.size() * stride_);
    std::copy_n(negative_gradient_.data(), negative_gradient_.size(), larger.data());
    negative_gradient_ = std::move(larger);
  }
  table_.embedding_gradient(negative_gradient_.data(),
                            deltas,
                            {slot_tokens_.data(), tokens.starts, tokens.rows, stride_});
}

template <class T>
void EmbeddingOptimizer<T>::step(T* embeddings, double learning_rate) {
  for (std::size_t slot = 0; slot < row_of_slot_.size(); ++slot) {
    const std::uint32_t row = row_of_slot_[slot];
    table_.adagrad_row_step(embeddings + row * stride_,
                            negative_gradient_.data() + slot * stride_,
                            &accumulators_[row],
                            units_,
                            static_cast<T>(learning_rate));
    slot_of_row_[row] = kUntouched;
  }
  row_of_slot_.clear();
}

template class EmbeddingOptimizer<float>;
template class EmbeddingOptimizer<double>;

}  // namespace gradmill::ml
