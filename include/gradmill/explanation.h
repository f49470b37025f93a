// The options and results of the methods with which a Model is explained.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "gradmill/diagnostic.h"

namespace gradmill {

struct ImportanceOptions {
  /// A metric such as "auc" or "r2". Empty selects "log_loss", or "rmse" for regression.
  std::string metric{};
  std::size_t repeats = 5;  ///< How often each column is shuffled; at least 2.
  /// The maximum number of rows per repeat; at least 2. Each repeat draws its own sample.
  std::size_t sample_rows = 2000;
  std::uint64_t seed = 1;
};

/// How much worse the metric becomes when the values of one column are shuffled.
struct ColumnImportance {
  std::string column{};
  double mean = 0;                ///< Over the repeats. Positive if the column helps.
  double standard_deviation = 0;  ///< The sample standard deviation over the repeats.
};

struct ImportanceResult {
  std::string metric{};
  double baseline = 0;   ///< The metric without shuffling, averaged over the repeats.
  std::size_t rows = 0;  ///< The number of rows per repeat.
  std::vector<ColumnImportance> columns{};  ///< The columns that the model uses, by falling mean.
  std::vector<Diagnostic> warnings{};       ///< About the table; only Model sets them.
};

struct ShapleyOptions {
  /// The number of independent estimates, at least 2. Unused if the values are exact.
  std::size_t repeats = 5;
  std::size_t sample_rows = 100;  ///< The maximum number of background rows; at least 2.
  std::uint64_t seed = 1;
};

/// One column's share in a prediction. The vectors have one entry per output.
struct ColumnContribution {
  std::string column{};
  std::string value{};  ///< The column's value in the explained row; empty if it is missing.
  std::vector<double> contributions{};
  /// The error from sampling column orders, given the background rows. Zero for exact values.
  std::vector<double> standard_errors{};
};

/// For each output, the base value and the contributions add up to the prediction. The outputs are
/// those of PredictionResult: class probabilities or regression targets.
struct ShapleyResult {
  std::vector<double> prediction{};
  std::vector<double> base_values{};  ///< The mean prediction for the background rows.
  std::size_t background_rows = 0;
  bool is_exact = false;                      ///< Whether every subset of columns was evaluated.
  std::vector<ColumnContribution> columns{};  ///< The columns that the model uses.
  std::vector<Diagnostic> warnings{};         ///< About the table; only Model sets them.
};

struct DependenceOptions {
  std::size_t points = 20;         ///< The maximum number of values of the column; at least 2.
  std::size_t sample_rows = 1000;  ///< The maximum number of rows to average over; at least 2.
  std::uint64_t seed = 1;
};

/// The mean prediction if one column is set to each of several values that occur in it.
struct DependenceResult {
  std::string column{};
  std::string type{};    ///< "number", "date" or "category".
  std::size_t rows = 0;  ///< The number of rows that each mean covers.
  /// Numbers and dates ascend. If there are too many, these are evenly spaced percentiles from the
  /// 5th to the 95th. Categories are ordered by falling frequency.
  std::vector<std::string> values{};
  std::vector<double> numbers{};  ///< The values, or their Unix seconds; empty for categories.
  std::vector<std::vector<double>> means{};  ///< [values, outputs]; see ShapleyResult for outputs.
  std::vector<Diagnostic> warnings{};        ///< About the table; only Model sets them.
};

}  // namespace gradmill
