#include "ml/inputs/compact_inputs.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "ml/numerics/flush_subnormals.h"

namespace gradmill::ml {

template <class T>
CompactInputs<T>::CompactInputs(const MemberSpec& spec, const Kernels& set)
    : table_(set.table<T>()),
      expander_(spec.inputs, set),
      periodic_(spec.inputs, set),
      row_width_(spec.inputs.row_width()),
      layer_parameters_(parameter_count(spec.topology)),
      periodic_size_(spec.inputs.periodic_size()),
      embedding_rows_(spec.inputs.embedding_rows()),
      statistics_size_(spec.inputs.statistics_size()),
      units_(spec.topology.units[1]),
      stride_(rounded_up(units_, kLanes<T>)) {
  const std::vector<FieldOffsets> offsets = spec.inputs.offsets();
  if (spec.inputs.dense_inputs() != spec.topology.features()) {
    throw invalid_input("the input layout does not match the topology");
  }
  for (std::size_t n = 0; n < spec.inputs.fields.size(); ++n) {
    if (const InputField& field = spec.inputs.fields[n]; field.has_embeddings()) {
      embedded_.emplace_back(field, offsets[n]);
      slots_per_row_ += (field.width + 1) / 2;
    }
  }
}

template <class T>
void CompactInputs<T>::import_parameters(std::span<const T> flat, T* block) const {
  block = std::copy_n(flat.data() + layer_parameters_, periodic_size_, block);
  flat = flat.subspan(layer_parameters_ + periodic_size_);
  if (flat.empty()) {
    return;
  }
  GRADMILL_CHECK(flat.size() == embedding_rows_ * units_ + statistics_size_);
  const T* from = flat.data();
  for (std::size_t row = 0; row < embedding_rows_; ++row, from += units_) {
    block = std::fill_n(std::copy_n(from, units_, block), stride_ - units_, T(0));
  }
  std::copy_n(from, statistics_size_, block);
}

template <class T>
void CompactInputs<T>::export_parameters(const T* block, std::span<T> flat) const {
  T* to = std::copy_n(block, periodic_size_, flat.data() + layer_parameters_);
  if (flat.size() == layer_parameters_ + periodic_size_) {
    return;
  }
  block += periodic_size_;
  for (std::size_t row = 0; row < embedding_rows_; ++row, block += stride_) {
    to = std::copy_n(block, units_, to);
  }
  std::copy_n(block, statistics_size_, to);
}

template <class T>
void CompactInputs<T>::gather(const CompactRows& from,
                              std::span<const std::uint32_t> rows,
                              const T* block,
                              const UnitPanels<T>& inputs) {
  const FlushSubnormals flush;
  expander_.expand(from, block + periodic_size_ + embedding_rows_ * stride_, rows, inputs);
  periodic_.forward(block, inputs, rows.size());
  tokens_.resize(std::max(tokens_.size(), rows.size() * slots_per_row_));
  starts_.assign(1, 0);
  for (const std::uint32_t row : rows) {
    starts_.push_back(starts_.back());
    for (const auto& [field, at] : embedded_) {
      append_tokens(field, from.values + row * row_width_ + at.value, at.embedding);
    }
  }
}

/// Appends a field's tokens to the last row. `first_row` is the embedding of its id 1.
template <class T>
void CompactInputs<T>::append_tokens(const InputField& field,
                                     const float* values,
                                     std::size_t first_row) {
  const bool is_text = field.encoding == InputEncoding::kBag;
  const double rate = is_text ? training_.text_dropout : training_.category_dropout;
  const auto bound = static_cast<std::uint64_t>(rate * 0x1p64);
  // Only text is rescaled: a dropped category must look like an unknown one, and a kept one as it
  // will in prediction.
  const auto scale = static_cast<float>(1 / (1 - rate));
  std::size_t end = starts_.back();
  for (std::size_t k = 0; k < field.width; k += 2) {
    if (const std::uint32_t id = field.id_of(values[k]); id != 0) {
      tokens_[end] = {static_cast<std::uint32_t>(first_row + id - 1),
                      is_text ? values[k + 1] * scale : 1};
      end += training_.random.next() >= bound ? 1U : 0U;  // A branch would be unpredictable.
    }
  }
  starts_.back() = end;
}

template <class T>
void CompactInputs<T>::add_embeddings(KernelActivation function,
                                      const T* block,
                                      const UnitPanels<T>& sums,
                                      std::size_t first,
                                      std::size_t count) const {
  table_.add_embeddings(
      function, sums, block + periodic_size_, {tokens_.data(), &starts_[first], count, stride_});
}

template <class T>
void CompactInputs<T>::backpropagate(const UnitPanels<T>& deltas) {
  const FlushSubnormals flush;
  const std::size_t rows = starts_.size() - 1;
  const std::size_t padding = units_ / kPanelUnits<T> * deltas.panel + units_ % kPanelUnits<T>;
  for (std::size_t row = 0; row < rows && units_ < stride_; ++row) {
    std::fill_n(deltas.at + row * deltas.row + padding, stride_ - units_, T(0));
  }
  training_.optimizer->accumulate({tokens_.data(), starts_.data(), rows, stride_}, deltas);
}

template <class T>
void CompactInputs<T>::backpropagate_inputs(const T* block,
                                            const UnitPanels<const T>& inputs,
                                            const UnitPanels<T>& deltas) const {
  const FlushSubnormals flush;
  periodic_.backward(block, inputs, deltas, starts_.size() - 1, training_.periodic_gradient);
}

template class CompactInputs<float>;
template class CompactInputs<double>;

}  // namespace gradmill::ml
