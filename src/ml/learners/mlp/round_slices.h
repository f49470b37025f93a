// Divides the messages and answers of an MLP's rounds by parameters; see RoundSlicing.
//
// A slice has whole blocks of the layers' parameters and whole embedding rows, so that averaging
// and quantising it gives the same bits as without slices. It has a copy of all small fields.
#pragma once

#include "ml/ensemble/fit_in_rounds.h"
#include "ml/ensemble/round_codec.h"
#include "ml/learners/mlp/round_messages.h"

namespace gradmill::ml {

/// The parameters of one slice.
class SliceBounds {
 public:
  SliceBounds(const TrainingConfig& rule, Slice slice)
      : units_(rule.topology.units[1]),
        blocks_(part((member_spec(rule).dense_size() + kLayerBlockWidth - 1) / kLayerBlockWidth,
                     slice)),
        rows_(part(rule.inputs.embedding_rows(), slice)) {}

  /// Returns the slice's part of an array with a value for each parameter of the layers. Here and
  /// below, an empty array stays empty.
  template <class T>
  [[nodiscard]] std::vector<T> of_layers(const std::vector<T>& values) const {
    return cut(values, blocks_, kLayerBlockWidth);
  }
  /// The same for an array with `width` values for each embedding row.
  template <class T>
  [[nodiscard]] std::vector<T> of_rows(const std::vector<T>& values, std::size_t width = 1) const {
    return cut(values, rows_, width);
  }

  /// Returns the slice's part of an answer that has no held-out rows.
  template <class T>
  [[nodiscard]] RoundAnswer<T> of_answer(const RoundAnswer<T>& all) const {
    const auto position = [&](std::size_t row) {
      return static_cast<std::size_t>(std::ranges::lower_bound(all.touched, row) -
                                      all.touched.begin());
    };
    const Range touched = {position(rows_.first), position(rows_.second)};
    RoundAnswer<T> part = {
        all.weight,
        all.relevance,
        all.training_loss,
        {cut(all.layer_deltas.scales, blocks_, 1), of_layers(all.layer_deltas.codes)},
        {of_layers(all.optimizer.second_moments),
         all.optimizer.input_scales,
         all.optimizer.beta1_power,
         all.optimizer.beta2_power},
        cut(all.touched, touched, 1),
        {cut(all.embedding_deltas.scales, touched, 1),
         cut(all.embedding_deltas.codes, touched, units_)},
        cut(all.accumulator_deltas, touched, 1),
        all.metrics};
    for (std::uint32_t& row : part.touched) {
      row -= static_cast<std::uint32_t>(rows_.first);
    }
    return part;
  }

 private:
  using Range = std::pair<std::size_t, std::size_t>;

  static Range part(std::size_t size, Slice slice) {
    return {size * slice.index / slice.count, size * (slice.index + 1) / slice.count};
  }

  template <class T>
  static std::vector<T> cut(const std::vector<T>& values, Range range, std::size_t width) {
    return {values.data() + std::min(values.size(), range.first * width),
            values.data() + std::min(values.size(), range.second * width)};
  }

  std::size_t units_;
  Range blocks_;
  Range rows_;
};

/// Concatenates the messages of all slices. Throws Error(kInvalidInput).
template <class T>
[[nodiscard]] RoundMessage<T> join_messages(std::span<const std::string_view> slices) {
  const auto append = [](auto& to, const auto& values) {
    to.insert(to.end(), values.begin(), values.end());
  };
  auto whole = decode_fields<RoundMessage<T>>(slices.front());
  for (const std::string_view bytes : slices.subspan(1)) {
    const auto next = decode_fields<RoundMessage<T>>(bytes);
    append(whole.layers, next.layers);
    append(whole.optimizer.second_moments, next.optimizer.second_moments);
    append(whole.embeddings.scales, next.embeddings.scales);
    append(whole.embeddings.codes, next.embeddings.codes);
    append(whole.accumulators, next.accumulators);
  }
  return whole;
}

}  // namespace gradmill::ml
