// The prediction path that all models share, wherever their arithmetic runs.
#pragma once

#include <cstddef>

#include "model/model.h"

namespace gradmill::model {

/// Splits a batch into chunks, encodes each chunk, and adds the per-row errors. A subclass only
/// maps encoded features or items to predictions.
class TabularModel : public Model {
 public:
  [[nodiscard]] Predictions predict(const Batch& batch,
                                    const PredictOptions& options) const override;

 private:
  /// Returns the maximum number of rows of `batch` per call of predict_features(), at least 1.
  [[nodiscard]] virtual std::size_t chunk_rows(const Batch& batch) const = 0;
  /// Returns the size down to which chunks shrink so that all threads have equal shares.
  [[nodiscard]] virtual std::size_t chunk_rows_min(const Batch& batch) const {
    return chunk_rows(batch);
  }

  /// Predicts one non-empty chunk. Throws Error(kInvalidInput) if its width is wrong. Thread-safe.
  [[nodiscard]] virtual Predictions predict_features(const RawRows& rows) const = 0;

  /// Predicts one non-empty chunk of items, which fits in a call. By default, items are rows like
  /// any other.
  [[nodiscard]] virtual Predictions predict_item_chunk(const RawRows& items,
                                                       const std::stop_token& /*stop*/) const {
    return predict_features(items);
  }

  [[nodiscard]] std::size_t balanced_chunk_rows(const Batch& batch, int threads) const;
  [[nodiscard]] Predictions predict_raw(const RawRows& batch, const PredictOptions& options) const;
  [[nodiscard]] Predictions predict_chunk(const TableRows& batch,
                                          std::size_t first,
                                          std::size_t count,
                                          const std::stop_token& stop) const;
  [[nodiscard]] Predictions predict_chunk(const RecordRows& batch,
                                          std::size_t first,
                                          std::size_t count,
                                          const std::stop_token& stop) const;
};

/// Returns the number of rows in a batch.
[[nodiscard]] std::size_t row_count(const Batch& batch);

}  // namespace gradmill::model
