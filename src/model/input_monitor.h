// Compares the inputs and predictions of a served model with its training rows.
#pragma once

#include <mutex>

#include "model/input_counts.h"

namespace gradmill::model {

/// Keeps only counters, about 1 kB per column. Thread-safe.
///
/// Warnings refer to a sliding window of the last 250 to 500 rows. They therefore appear soon after
/// any amount of normal traffic, and end when the input is fixed.
class InputMonitor {
 public:
  /// `signature` need not outlive the monitor.
  explicit InputMonitor(const Signature& signature);

  /// Records a request, given its count_inputs(). Ignores counts for another number of columns.
  void add(const InputCounts& inputs, const PredictionsView& predictions);

  /// Returns the totals since construction, and the current warnings.
  [[nodiscard]] InputStatistics statistics() const;

 private:
  struct Class {
    std::string label;
    std::uint64_t training = 0;
  };
  /// The histograms of consecutive requests.
  struct Period {
    std::uint64_t rows = 0;
    InputCounts inputs{};
    InputCounts::Column predictions{};
  };
  struct Counters {
    InputCounts earlier;  // The inputs before the window.
    Period previous;      // This and the current period are the window.
    Period current;
    std::uint64_t predictions = 0;
    std::vector<std::uint64_t> classes;
  };

  /// Counts the rows that have no class, and the labels that a multi-label model predicts.
  void count_targets(const PredictionsView& predictions);

  TrainingProfile training_;
  std::vector<bool> is_categorical_;  // Of each monitored column.
  std::vector<Class> classes_;
  mutable std::mutex mutex_;
  Counters counters_;  // Guarded by mutex_.
};

}  // namespace gradmill::model
