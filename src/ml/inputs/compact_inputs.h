// The input stage of a network with an InputLayout.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "ml/inputs/embedding_optimizer.h"
#include "ml/inputs/input_expander.h"
#include "ml/inputs/periodic_embedding.h"
#include "ml/member_spec.h"
#include "ml/numerics/split_mix.h"

namespace gradmill::ml {

/// Feeds compact rows to a BatchKernel: dense inputs, and embeddings that are added to the first
/// layer's sums. Its parameters follow the layers' in the kernel's parameter buffer, in the order
/// of MemberSpec. Only add_embeddings() may be called concurrently.
template <class T>
class CompactInputs {
 public:
  /// What distinguishes a training step from inference, for which the defaults stand.
  struct Training {
    double category_dropout = 0;
    double text_dropout = 0;
    SplitMix64 random{0};                        ///< Decides which tokens are dropped.
    EmbeddingOptimizer<T>* optimizer = nullptr;  ///< Receives the embeddings' gradient.
    T* periodic_gradient = nullptr;  ///< Sums the periodic embeddings' negative gradient.
  };

  /// Throws Error(kInvalidInput) if the layout does not match the topology.
  CompactInputs(const MemberSpec& spec, const Kernels& set);

  /// Returns the number of parameters, including padding.
  [[nodiscard]] std::size_t size() const {
    return periodic_size_ + embedding_rows_ * stride_ + statistics_size_;
  }
  /// Returns the number of leading parameters that belong to the periodic embeddings.
  [[nodiscard]] std::size_t periodic_size() const { return periodic_size_; }
  /// Convert between all of a member's flat parameters and this stage's part of the buffer.
  /// `flat` may end after the periodic embeddings, as an optimiser's moments do.
  void import_parameters(std::span<const T> flat, T* block) const;
  void export_parameters(const T* block, std::span<T> flat) const;

  [[nodiscard]] std::size_t row_width() const { return row_width_; }
  [[nodiscard]] bool writes_differences() const { return expander_.writes_differences(); }
  [[nodiscard]] bool has_embeddings() const { return embedding_rows_ > 0; }
  /// Returns the number of leading dense inputs that have parameters, and so need a gradient.
  [[nodiscard]] std::size_t learned_inputs() const { return periodic_.outputs(); }
  void set_training(const Training& training) { training_ = training; }

  /// Starts a pass over the given `rows` of `from` and writes their dense inputs.
  void gather(const CompactRows& from,
              std::span<const std::uint32_t> rows,
              const T* block,
              const UnitPanels<T>& inputs);
  /// Completes the first layer for `count` rows of the pass. `sums` starts at row `first`.
  void add_embeddings(KernelActivation function,
                      const T* block,
                      const UnitPanels<T>& sums,
                      std::size_t first,
                      std::size_t count) const;
  /// Ends a training pass, given the first layer's deltas. Zeroes their padding, which would
  /// otherwise enter the optimisers' sums over units.
  void backpropagate(const UnitPanels<T>& deltas);
  /// Takes the row-major negative gradient of the learned_inputs() among the pass's `inputs`.
  void backpropagate_inputs(const T* block,
                            const UnitPanels<const T>& inputs,
                            const UnitPanels<T>& deltas) const;

 private:
  void append_tokens(const InputField& field, const float* values, std::size_t first_row);

  const KernelTable<T>& table_;
  InputExpander<T> expander_;
  PeriodicEmbedding<T> periodic_;
  std::vector<std::pair<InputField, FieldOffsets>> embedded_;
  std::size_t row_width_;
  std::size_t layer_parameters_;
  std::size_t periodic_size_;
  std::size_t embedding_rows_;
  std::size_t statistics_size_;
  std::size_t units_;
  std::size_t stride_;
  Training training_{};
  std::vector<Token> tokens_;        // Has room for every slot of the pass's rows.
  std::vector<std::size_t> starts_;  // See TokenRows.
  std::size_t slots_per_row_ = 0;
};

extern template class CompactInputs<float>;
extern template class CompactInputs<double>;

}  // namespace gradmill::ml
