#include "model/evaluation/shareable_warning.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "base/formats/text.h"

namespace gradmill::evaluation {
namespace {

/// These messages quote nothing but counts, options, class labels and names of columns or files.
constexpr auto kCodesWithoutCells = std::to_array<std::string_view>({"ambiguous_decimal",
                                                                     "cache_failure",
                                                                     "candidates_skipped",
                                                                     "changed_column",
                                                                     "constant_label",
                                                                     "count_label",
                                                                     "degenerate_target",
                                                                     "duplicate_files",
                                                                     "duplicate_rows",
                                                                     "files_ignored",
                                                                     "files_skipped",
                                                                     "frozen_backbone_kept",
                                                                     "group_split_suggested",
                                                                     "hidden_subjects",
                                                                     "identifier_feature",
                                                                     "images_rescaled",
                                                                     "input_drift",
                                                                     "label_spellings",
                                                                     "latest_rows_held_out",
                                                                     "loss_differs_from_metric",
                                                                     "missing_groups",
                                                                     "missing_labels",
                                                                     "missing_values",
                                                                     "new_columns",
                                                                     "numbers_with_unit",
                                                                     "optimistic_validation",
                                                                     "out_of_range",
                                                                     "partition_ignored",
                                                                     "positive_class_changed",
                                                                     "prediction_drift",
                                                                     "rare_classes",
                                                                     "repeated_column_name",
                                                                     "repeated_rows",
                                                                     "sheets_ignored",
                                                                     "skewed_shards",
                                                                     "target_leakage",
                                                                     "text_column_inferred",
                                                                     "text_unused",
                                                                     "texts_truncated",
                                                                     "time_split_suggested",
                                                                     "too_many_classes",
                                                                     "training_rows",
                                                                     "trees_skipped",
                                                                     "unexpected_header",
                                                                     "unweighted_validation"});

/// A kind of warning whose message may quote a cell.
struct QuotingWarning {
  std::string_view code;
  std::string_view finding;  ///< Replaces the message.
  /// If set, cells appear only after one of kExampleMarkers, so the counts before it can stay.
  bool ends_with_example = false;
};

constexpr auto kQuotingWarnings = std::to_array<QuotingWarning>({
    {"ambiguous_dates", "the order of day and month is ambiguous"},
    {"bad_rows", "malformed rows were skipped"},
    {"dominant_weight", "a few rows have most of the weight"},
    {"feature_outlier", "a value is an extreme outlier"},
    {"invalid_values", "invalid values are treated as missing", true},
    {"lines_skipped", "lines that are not rows of the table were skipped"},
    {"mixed_units", "the values have different units"},
    {"numeric_codes", "some numbers are written like codes"},
    {"respelled_category", "a category is spelled differently than in training"},
    {"target_outlier", "a target is an extreme outlier"},
    {"totals_row", "a row was skipped, because its target is the sum of the others"},
    {"unknown_labels", "some rows have a label that the model does not know", true},
    {"unreadable_items", "some images or texts could not be read", true},
    {"unseen_values", "some values were not seen in training", true},
    {"unusable_rows", "rows that cannot be predicted are excluded", true},
    {"utc_offset", "only some times have a UTC offset"},
    {"validation_outliers", "some validation rows are far outside the training range", true},
    {"worker_faults", "some images or texts were skipped after every attempt failed", true},
});

constexpr std::string_view kExampleOmitted = " (example omitted)";
constexpr auto kExampleMarkers =
    std::to_array<std::string_view>({", e.g. ", ", such as ", ", first at ", kExampleOmitted});

}  // namespace

Diagnostic shareable_warning(Diagnostic warning) {
  if (std::ranges::contains(kCodesWithoutCells, warning.code)) {
    return warning;
  }
  const auto kind = std::ranges::find(kQuotingWarnings, warning.code, &QuotingWarning::code);
  const bool is_known = kind != kQuotingWarnings.end();
  std::size_t example = std::string::npos;
  for (const std::string_view marker : kExampleMarkers) {
    example = std::min(example, warning.message.find(marker));
  }
  if (is_known && kind->ends_with_example && example != std::string::npos) {
    warning.message.replace(example, std::string::npos, kExampleOmitted);
    return warning;
  }
  warning.message =
      (warning.column.empty() ? "" : "column " + formats::in_quotes(warning.column) + ": ") +
      (is_known ? std::string(kind->finding)
                : (warning.code.empty() ? "a warning" : "the warning " + warning.code) +
                      " was reported; its text may quote the data, and is omitted");
  return warning;
}

std::vector<std::string> shareable_warnings(std::vector<std::string> encoded) {
  for (std::string& text : encoded) {
    text = encode_diagnostic(shareable_warning(decode_diagnostic(text)));
  }
  return encoded;
}

}  // namespace gradmill::evaluation
