// Predictions for synthetic rows, whose cells come from different rows of a table.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <stop_token>
#include <vector>

#include "model/model.h"

namespace gradmill::model {

/// A prediction per row, or nullopt for a row with an error.
using RowPredictions = std::vector<std::optional<RowPrediction>>;

/// One vector per synthetic row or per column, each with an entry per model output.
using OutputMatrix = std::vector<std::vector<double>>;

/// Mixes cells before they are encoded, so all features of a column move together. Thread-safe.
class RowMixer {
 public:
  /// Returns the table row that supplies one cell of a synthetic row. `column` indexes columns().
  using Source = std::function<std::uint32_t(std::size_t row, std::size_t column)>;

  /// `table` comes from Signature::prepare_table(). It and `model` must outlive this object.
  RowMixer(const Model& model, const table::Table& table, std::stop_token stop);

  /// Returns the columns that the model uses, in the order of its training table.
  [[nodiscard]] const std::vector<const table::Column*>& columns() const { return columns_; }

  /// Predicts `count` synthetic rows on the calling thread. Throws Error(kCancelled) once stopped.
  [[nodiscard]] RowPredictions predict(std::size_t count, const Source& source) const;
  /// Like predict(), but returns probabilities or values. Throws Error(kInvalidInput) if a row has
  /// no prediction.
  [[nodiscard]] OutputMatrix outputs(std::size_t count, const Source& source) const;
  /// Returns the mean of outputs(). `count` must be positive.
  [[nodiscard]] std::vector<double> mean_outputs(std::size_t count, const Source& source) const;

 private:
  const Model& model_;
  std::stop_token stop_;
  std::vector<const table::Column*> columns_;
};

}  // namespace gradmill::model
