// One-way analysis of variance of the labels of a fit's training rows.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "ml/input_layout.h"
#include "ml/inputs/sample_rows.h"

namespace gradmill::ml {

/// A group's number for each training row.
using RowGroups = std::vector<std::uint32_t>;

struct ExplainedVariance {
  double squares = 0;  ///< The between-group sum of squares.
  double groups = 0;   ///< The number of groups that have rows.
};

/// The labels of some compact rows as centred columns: class indicators (only the second one for
/// two classes), or for regression rank / rows, which heavy tails cannot dominate. Sample weights
/// are scaled to sum to effective_rows(), so that significance tests remain valid. The
/// constructor's arguments must outlive the object.
class LabelVariance {
 public:
  template <class T>
  LabelVariance(const SampleRows<T>& samples,
                std::span<const std::uint32_t> rows,
                std::size_t outputs);

  /// Returns the training rows' indices in the samples. Everything else is indexed like this list.
  [[nodiscard]] std::span<const std::uint32_t> rows() const { return rows_; }
  /// Returns Kish's effective sample size, which is the number of rows without weights.
  [[nodiscard]] double effective_rows() const { return effective_rows_; }
  [[nodiscard]] double total_squares() const { return total_squares_; }

  /// Groups the rows by the id at position `value` of a row.
  [[nodiscard]] RowGroups by_id(const InputField& field, std::size_t value) const;
  /// Groups the rows by `bins` quantiles of the number at position `value`, where the cross inputs
  /// follow the row. The least number has a group of its own, so that rare non-zero values are
  /// still told from zero.
  [[nodiscard]] RowGroups by_quantile(std::size_t value, std::size_t bins) const;

  [[nodiscard]] ExplainedVariance explained_by(const RowGroups& groups) const;

 private:
  void set_weights(std::span<const float> of_samples);
  void set_ranks(std::size_t column);
  void centre(std::size_t column);

  CompactRows values_;
  std::span<const std::uint32_t> rows_;
  std::size_t columns_;
  std::vector<double> labels_;   // [rows, columns_]
  std::vector<double> weights_;  // [rows]
  double effective_rows_ = 0;
  double total_squares_ = 0;
};

}  // namespace gradmill::ml
