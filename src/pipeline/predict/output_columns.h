// The columns of prediction output. They depend on the model and the options, not on the input.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "model/evaluation/prediction_intervals.h"
#include "pipeline/predict/row_details.h"
#include "protocol/prediction.h"
#include "table/encode/encoder.h"
#include "table/read/source/raw_rows.h"

namespace gradmill::pipeline {

/// The names of a model's outputs. A server builds them once per model version.
struct OutputNames {
  OutputNames() = default;
  /// `header` names the targets, and the classes of a multi-label model.
  OutputNames(const ServedModel& model, const table::Header& header);

  std::string model_in_json;  ///< The model's name as a JSON string.
  std::uint32_t version = 0;
  PredictionLayout layout;
  std::vector<std::string> targets;  ///< The predicted columns, or the dimensions of an embedding.
  /// The classes. A multi-label classifier has two per target, the negative class first.
  std::vector<std::string> labels;
  std::vector<std::string> labels_in_json;

  [[nodiscard]] bool is_multi_label() const { return layout.target_count > 0 && !labels.empty(); }
};

/// Returns the index in OutputNames::labels of a multi-label classifier's prediction for `target`.
[[nodiscard]] inline std::size_t target_label_index(std::size_t target, double probability) {
  return 2 * target + (probability > 0.5 ? 1 : 0);
}

enum class OutputFormat : std::uint8_t {
  kText,  ///< A header, and a line for each row and each of its top classes.
  kJson,
  kCsv,
  kParquet,
  kNpy,  ///< A float32 matrix of all probabilities or values, with NaN rows for errors.
  /// For spreadsheets: the input rows in their own dialect, each followed by its prediction.
  kAppendedCsv,
};

struct OutputOptions {
  OutputFormat format = OutputFormat::kJson;
  bool has_names = false;  ///< Whether each row starts with the name of its image or text.
  std::size_t top = 0;     ///< The number of most probable classes to list; 0 if not requested.
  RowDetails details{};
  std::optional<evaluation::PredictionIntervals> intervals{};
  std::uint64_t rows = 0;                 ///< The total number of rows. Only kNpy needs it.
  const table::RawRows* input = nullptr;  ///< Required by kAppendedCsv.
  /// For kCsv and kParquet: writes only the rows, as CSV, to be joined with other parts.
  bool is_part = false;
  bool is_for_terminal = false;  ///< For kText: aligns the columns and rounds the numbers.
  /// Whether any row has an error, if that is known. kCsv and kParquet then hold back no rows.
  std::optional<bool> has_errors{};

  /// Returns how many class probabilities CSV, Parquet and JSON list.
  [[nodiscard]] std::size_t listed_classes(const PredictionLayout& layout) const {
    constexpr std::size_t kItemClassesMax = 100;  // Pretrained classifiers have thousands.
    return has_names && layout.probabilities > kItemClassesMax ? 0 : layout.probabilities;
  }
};

struct OutputColumn {
  enum class Kind : std::uint8_t {
    kName,
    kInput,  ///< The passed-through column `index`.
    kError,
    // `index` is a rank, where 0 is the predicted class.
    kClass,
    kLabel,
    kProbability,
    // `index` is a class.
    kClassProbability,
    // `index` is a target.
    kValue,
    kTargetLabel,
    kTargetProbability,  ///< The probability of kTargetLabel.
    kLower,
    kUpper,
  };
  std::string name;
  Kind kind = Kind::kValue;
  std::size_t index = 0;

  [[nodiscard]] bool needs_prediction() const {
    return kind != Kind::kName && kind != Kind::kInput && kind != Kind::kError;
  }
};

/// Returns the columns of a format other than JSON and .npy, without the input rows of
/// kAppendedCsv.
///
/// CSV and Parquet end with `error` if `has_errors`. Their names that would occur twice get a
/// trailing underscore, except those of the targets.
[[nodiscard]] std::vector<OutputColumn> output_columns(const OutputNames& names,
                                                       const OutputOptions& options,
                                                       bool has_errors);

}  // namespace gradmill::pipeline
