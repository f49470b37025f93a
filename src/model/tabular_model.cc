#include "model/tabular_model.h"

#include <algorithm>
#include <vector>

#include "base/error.h"
#include "base/overload.h"
#include "ml/parallel.h"

namespace gradmill::model {

std::size_t row_count(const Batch& batch) {
  return std::visit<std::size_t>(Overload{[](const TableRows& input) { return input.rows.size(); },
                                          [](const auto& input) { return input.rows; }},
                                 batch);
}

Predictions TabularModel::predict(const Batch& batch, const PredictOptions& options) const {
  const std::size_t rows = row_count(batch);
  const std::size_t step = chunk_rows(batch);
  const auto predict_at = [&](std::size_t first) {
    if (options.stop.stop_requested()) {
      throw Error(ErrorCode::kCancelled, "the prediction was cancelled");
    }
    const std::size_t count = std::min(step, rows - first);
    return std::visit([&](const auto& input) { return this->predict_chunk(input, first, count); },
                      batch);
  };
  if (rows <= step) {
    return rows == 0 ? Predictions() : predict_at(0);
  }
  std::vector<Predictions> chunks((rows + step - 1) / step);
  ml::coarse_parallel_for(chunks.size(), options.threads, [&](std::size_t n, int /*worker*/) {
    chunks[n] = predict_at(n * step);
  });
  Predictions all;
  all.classes.reserve(rows * layout().class_bytes());
  all.values.reserve(rows * layout().value_bytes());
  for (const Predictions& chunk : chunks) {
    all.classes += chunk.classes;
    all.values += chunk.values;
    all.compute_ns += chunk.compute_ns;
  }
  return all;
}

Predictions TabularModel::predict_chunk(const RawRows& batch,
                                        std::size_t first,
                                        std::size_t count) const {
  const std::size_t row_bytes = batch.values.size() / batch.rows;
  RawRows chunk = batch;
  chunk.rows = static_cast<std::uint32_t>(count);
  chunk.values = batch.values.substr(first * row_bytes, count * row_bytes);
  return predict_features(chunk);
}

Predictions TabularModel::predict_chunk(const TableRows& batch,
                                        std::size_t first,
                                        std::size_t count) const {
  const ml::Shard features = signature().features(*batch.table, batch.rows.subspan(first, count));
  Predictions predictions = predict_features(raw_rows(features));
  for (std::size_t n = 0; n < count; ++n) {
    if (std::ranges::binary_search(batch.incomplete, batch.rows[first + n])) {
      mark_incomplete(predictions, layout(), n);
    }
  }
  return predictions;
}

Predictions TabularModel::predict_chunk(const RecordRows& batch,
                                        std::size_t first,
                                        std::size_t count) const {
  const table::Encoder& encoder = signature().encoder;
  const std::vector<float> features = encoder.encode(*batch.cells, first, count);
  Predictions predictions =
      predict_features({.elements = ElementType::kFloat,
                        .rows = static_cast<std::uint32_t>(count),
                        .features = static_cast<std::uint32_t>(encoder.features()),
                        .values = {reinterpret_cast<const char*>(features.data()),
                                   features.size() * sizeof(float)}});
  for (std::size_t n = 0; n < count; ++n) {
    if (std::ranges::binary_search(batch.incomplete, first + n)) {
      mark_incomplete(predictions, layout(), n);
    }
  }
  return predictions;
}

}  // namespace gradmill::model
