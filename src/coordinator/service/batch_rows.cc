#include "coordinator/service/batch_rows.h"

#include <cstddef>
#include <cstring>
#include <optional>

#include "protocol/row_mark.h"

namespace gradmill::coordinator {

RawRows rows_of(const formats::ShardView& shard, const RowRange& rows) {
  const std::size_t row_bytes = shard.features * (shard.has_floats ? sizeof(float) : 1);
  return {.elements = shard.has_floats ? ElementType::kFloat : ElementType::kByte,
          .rows = rows.count,
          .features = shard.features,
          .values = shard.values.substr(rows.first * row_bytes, rows.count * row_bytes)};
}

void apply_labels(const formats::ShardView& shard,
                  const RowRange& rows,
                  const ServedModel& model,
                  TaskResult& result) {
  const PredictionsView predictions = unpacked(*result.delta.bytes, model.layout);
  std::optional<Predictions> marked;
  for (std::size_t row = 0; row < rows.count; ++row) {
    std::uint16_t label = 0;
    std::memcpy(&label, shard.labels.data() + (rows.first + row) * sizeof label, sizeof label);
    const auto is = [&](RowMark mark) { return label == label_of(mark, model.labels.size()); };
    if (is(RowMark::kIncomplete) || is(RowMark::kIncompleteNoLabel)) {
      if (!marked) {
        marked = copy_of(predictions);
      }
      mark_incomplete(*marked, model.layout, row);
    }
    if (is(RowMark::kNoLabel) || is(RowMark::kIncompleteNoLabel)) {
      ++result.unlabelled;
    } else {
      const std::optional<RowPrediction> prediction = predictions.at(row);
      result.wrong += prediction && prediction->index == label ? 0U : 1U;
    }
  }
  if (marked) {
    result.delta = make_blob(packed(*marked));
  }
}

}  // namespace gradmill::coordinator
