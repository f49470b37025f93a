// Compares the inputs and predictions of a served model with its training rows.
#pragma once

#include <mutex>

#include "model/monitoring/input_counts.h"

namespace gradmill::model {

/// Keeps only counters, about 400 bytes per column. Thread-safe.
///
/// Warnings refer to recent rows, whose weight halves about every 100 rows. They therefore appear
/// soon after any amount of normal traffic, and end when the input is fixed.
class InputMonitor {
 public:
  /// `signature` need not outlive the monitor.
  explicit InputMonitor(const Signature& signature);

  /// Records a request, given its count_inputs(). Ignores counts for another number of columns.
  void add(const InputCounts& inputs, const PredictionsView& predictions);

  /// Returns the totals since construction, and the current warnings.
  [[nodiscard]] InputStatistics statistics() const;

 private:
  struct Column {
    std::string name;
    bool is_categorical = false;
    ColumnProfile usual;
    InputCounts::Column training{};
    std::array<double, InputCounts::kKinds> tolerated{};  // The shares that deserve no warning.

    [[nodiscard]] std::optional<Diagnostic> warning(const InputCounts::Column& counts,
                                                    std::uint64_t rows) const;
  };
  struct Class {
    std::string label;
    std::uint64_t training = 0;
  };
  struct Counters {
    InputCounts total;
    InputCounts recent;
    InputCounts pending;  // Belongs to both, so that a request updates only one set of counters.
    std::uint64_t predictions = 0;
    std::vector<std::uint64_t> classes;

    void merge_pending();
  };

  /// Counts the rows of a classifier, and the class of each.
  void count_classes(const PredictionsView& predictions);
  /// Counts the rows of any other model, and the labels that a multi-label model predicts.
  void count_targets(const PredictionsView& predictions);

  std::uint64_t training_rows_;
  std::vector<Column> columns_;
  std::vector<Class> classes_;
  mutable std::mutex mutex_;
  Counters counters_;  // Guarded by mutex_.
};

}  // namespace gradmill::model
