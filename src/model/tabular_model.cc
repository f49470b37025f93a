#include "model/tabular_model.h"

#include <algorithm>
#include <vector>

#include "base/error.h"
#include "base/overload.h"
#include "ml/threads/parallel.h"
#include "model/text_rows.h"

namespace gradmill::model {
namespace {

/// Calls predict(n) for each of `count` chunks in parallel, and concatenates the results.
template <class Predict>
Predictions join_chunks(std::size_t count, const PredictOptions& options, const Predict& predict) {
  const auto predict_at = [&](std::size_t n) {
    if (options.stop.stop_requested()) {
      throw Error(ErrorCode::kCancelled, "the prediction was cancelled");
    }
    return predict(n);
  };
  if (count <= 1) {
    return count == 0 ? Predictions() : predict_at(0);
  }
  std::vector<Predictions> chunks(count);
  ml::coarse_parallel_for(
      count, options.threads, [&](std::size_t n, int /*worker*/) { chunks[n] = predict_at(n); });
  Predictions all;
  all.classes.reserve(count * chunks.front().classes.size());
  all.values.reserve(count * chunks.front().values.size());
  for (const Predictions& chunk : chunks) {
    all.classes += chunk.classes;
    all.values += chunk.values;
    all.compute_ns += chunk.compute_ns;
  }
  return all;
}

}  // namespace

std::size_t row_count(const Batch& batch) {
  return std::visit<std::size_t>(Overload{[](const TableRows& input) { return input.rows.size(); },
                                          [](const auto& input) { return input.rows; }},
                                 batch);
}

std::size_t TabularModel::balanced_chunk_rows(const Batch& batch, int threads) const {
  const auto divide_up = [](std::size_t a, std::size_t b) { return (a + b - 1) / b; };
  const std::size_t share = divide_up(std::max<std::size_t>(row_count(batch), 1),
                                      static_cast<std::size_t>(std::max(threads, 1)));
  return std::max(divide_up(share, divide_up(share, chunk_rows(batch))), chunk_rows_min(batch));
}

Predictions TabularModel::predict(const Batch& batch, const PredictOptions& options) const {
  const auto encode_and_predict = [&](const auto& input) {
    const std::size_t rows = row_count(batch);
    const std::size_t step = this->balanced_chunk_rows(batch, options.threads);
    return join_chunks((rows + step - 1) / step, options, [&](std::size_t n) {
      return this->predict_chunk(input, n * step, std::min(step, rows - n * step), options.stop);
    });
  };
  return std::visit(Overload{[&](const RawRows& input) { return predict_raw(input, options); },
                             [&](const TableRows& input) { return encode_and_predict(input); },
                             [&](const RecordRows& input) { return encode_and_predict(input); }},
                    batch);
}

Predictions TabularModel::predict_raw(const RawRows& batch, const PredictOptions& options) const {
  const std::size_t step = balanced_chunk_rows(batch, options.threads);
  if (batch.elements == ElementType::kItem) {
    const std::vector<RawRows> chunks = item_chunks(batch, step);
    return join_chunks(chunks.size(), options, [&](std::size_t n) {
      return predict_item_chunk(chunks[n], options.stop);
    });
  }
  return join_chunks((batch.rows + step - 1) / step, options, [&](std::size_t n) {
    return predict_features(row_range(batch, n * step, std::min(step, batch.rows - n * step)));
  });
}

Predictions TabularModel::predict_chunk(const TableRows& batch,
                                        std::size_t first,
                                        std::size_t count,
                                        const std::stop_token& stop) const {
  const std::span<const std::uint32_t> rows = batch.rows.subspan(first, count);
  Predictions predictions =
      signature().backbone
          ? predict_raw(signature().items(*batch.table, rows).view(), {.stop = stop})
          : predict_features(raw_rows(signature().features(*batch.table, rows)));
  for (std::size_t n = 0; n < count; ++n) {
    if (std::ranges::binary_search(batch.incomplete, batch.rows[first + n])) {
      mark_incomplete(predictions, layout(), n);
    }
  }
  return predictions;
}

Predictions TabularModel::predict_chunk(const RecordRows& batch,
                                        std::size_t first,
                                        std::size_t count,
                                        const std::stop_token& stop) const {
  Predictions predictions;
  if (signature().backbone) {
    predictions =
        predict_raw(record_items(signature(), batch, first, count).view(), {.stop = stop});
  } else {
    const table::Encoder& encoder = signature().encoder;
    const std::vector<float> features = encoder.encode(*batch.cells, first, count);
    predictions = predict_features({.elements = ElementType::kFloat,
                                    .rows = static_cast<std::uint32_t>(count),
                                    .features = static_cast<std::uint32_t>(encoder.features()),
                                    .values = {reinterpret_cast<const char*>(features.data()),
                                               features.size() * sizeof(float)}});
  }
  for (std::size_t n = 0; n < count; ++n) {
    if (std::ranges::binary_search(batch.incomplete, first + n)) {
      mark_incomplete(predictions, layout(), n);
    }
  }
  return predictions;
}

}  // namespace gradmill::model
