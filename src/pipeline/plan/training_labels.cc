#include "pipeline/plan/training_labels.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <set>
#include <utility>

#include "base/error.h"
#include "base/formats/text.h"
#include "base/number.h"
#include "base/number_text.h"
#include "model/formats/shard_blob.h"
#include "model/label_index.h"
#include "table/cell_text.h"

namespace gradmill::pipeline {
namespace {

/// Rejects regression targets whose sum of squares could overflow or underflow. `truth` holds the
/// targets of `rows`.
void check_targets(const ml::Shard& truth,
                   const table::Table& table,
                   const model::Rows& rows,
                   const std::vector<std::string>& names) {
  for (std::size_t k = 0; k < truth.target_count; ++k) {
    const std::string column = "column " + formats::in_quotes(names[k]);
    double largest = 0;
    for (std::size_t n = 0; n < rows.size(); ++n) {
      const double target = truth.targets[n * truth.target_count + k];
      if (std::abs(target) > 1e100) {
        throw invalid_input(column + " has " + number_text(target) + " in " +
                            table.columns.front().row_name(rows[n]) +
                            ", but targets must not exceed 1e100 in magnitude; remove the value "
                            "if it marks missing data, or rescale the targets");
      }
      largest = std::max(largest, std::abs(target));
    }
    if (largest > 0 && largest < 1e-100) {
      throw invalid_input("the largest target in " + column +
                          " is below 1e-100; rescale the targets");
    }
  }
}

/// Returns the warning about the label column from a non-empty list of schema warnings, which may
/// start with warnings about features.
const Diagnostic& label_column_warning(const Diagnostics& warnings) {
  const auto found = std::ranges::find_if(
      warnings, [](const Diagnostic& warning) { return warning.remedy.option == "label"; });
  return found == warnings.end() ? warnings.front() : *found;
}

/// Returns the class count when integer labels serve as class indices, including indices that no
/// row uses. Returns 0 if the labels are not such integers.
std::uint32_t numbered_classes(const table::Schema& schema, const TrainingOptions& options) {
  std::uint32_t count = 0;
  for (const table::ValueFrequency& frequency : schema.classes) {
    const double number = table::parse_formatted_number(frequency.value, '.').value_or(-1);
    if (number >= 0 && number == std::floor(number) &&
        number < options.classes.value_or(formats::kClassesMax)) {
      count = std::max(count, static_cast<std::uint32_t>(number) + 1);
    } else if (options.classes) {
      throw invalid_option("classes",
                           "the label " + formats::in_quotes(frequency.value) +
                               " is not an integer below " + std::to_string(*options.classes));
    } else {
      return 0;
    }
  }
  return options.classes.value_or(count);
}

/// Returns whether a target has a long right tail, and varies enough relative to its
/// mean for effects to be multiplicative.
bool has_long_tail(const ml::Shard& truth, std::size_t target) {
  double mean = 0;
  for (std::size_t n = target; n < truth.targets.size(); n += truth.target_count) {
    mean += truth.targets[n] / truth.rows;
  }
  if (mean <= 0) {
    return false;
  }
  double variance = 0;
  double third_moment = 0;
  for (std::size_t n = target; n < truth.targets.size(); n += truth.target_count) {
    const double relative = truth.targets[n] / mean - 1;
    variance += relative * relative / truth.rows;
    third_moment += relative * relative * relative / truth.rows;
  }
  const double variation = std::sqrt(variance);
  return variation > 0.25 && third_moment > variance * variation;  // A skewness above 1.
}

/// Clears `spans_magnitudes` or sets `has_mass_at_floor` if this target calls for it.
void profile_range(const ml::Shard& truth, std::size_t target, TargetProfile& profile) {
  std::vector<double> values;
  std::size_t negatives = 0;
  for (std::size_t n = target; n < truth.targets.size(); n += truth.target_count) {
    negatives += truth.targets[n] < 0 ? 1U : 0U;
    if (truth.targets[n] > 0) {
      values.push_back(truth.targets[n]);
    }
  }
  const auto percentile = [&](std::ptrdiff_t percent) {
    const auto nth = values.begin() + (std::ssize(values) - 1) * percent / 100;
    std::ranges::nth_element(values, nth);
    return *nth;
  };
  // A token amount such as 0.01 stands for zero, however many rows have it.
  const double lowest = values.empty() ? 0 : percentile(1);
  std::erase_if(values, [&](double y) { return y <= lowest; });
  profile.has_mass_at_floor |= 20 * (truth.rows - values.size()) > truth.rows;
  // Small counts have large relative errors by chance alone, so they do not widen the range.
  constexpr double kPreciseCountMin = 20;
  const bool are_counts = std::ranges::all_of(values, [](double y) { return y == std::floor(y); });
  profile.spans_magnitudes &=
      20 * negatives <= truth.rows && 2 * values.size() > truth.rows &&
      percentile(95) > 100 * std::max(percentile(5), are_counts ? kPreciseCountMin : 0);
}

}  // namespace

void check_classes(const table::Schema& schema, std::size_t rows, const TrainingOptions& options) {
  const std::size_t classes = schema.classes.size();
  const bool is_unlearnable = classes < 2 || (2 * classes > rows && !options.columns.task);
  if (schema.task == table::Task::kClassification && is_unlearnable && !options.classes &&
      !schema.warnings.empty()) {
    throw invalid_input(label_column_warning(schema.warnings));
  }
}

std::vector<std::string> class_labels(const table::Schema& schema, const TrainingOptions& options) {
  std::vector<std::string> known;
  if (options.classes || options.shards_by_file()) {
    known = formats::numbered_labels(numbered_classes(schema, options));
  }
  std::vector<std::string> labels = known;
  const model::LabelIndex index(known);
  // A known class takes the spelling of the data, unless the data has that class already.
  std::set<std::string_view> taken;
  for (const table::ValueFrequency& frequency : schema.classes) {
    taken.insert(frequency.value);
  }
  for (const table::ValueFrequency& frequency : schema.classes) {
    const std::optional<std::size_t> found = index.find(frequency.value);
    if (found && (known[*found] == frequency.value || taken.insert(known[*found]).second)) {
      labels[*found] = frequency.value;
    } else {
      labels.push_back(frequency.value);
    }
  }
  if (labels.size() > formats::kClassesMax) {
    throw invalid_input("the label has " + std::to_string(labels.size()) +
                        " values; a model supports at most " +
                        std::to_string(formats::kClassesMax) + " classes");
  }
  return labels;
}

TargetProfile profile_targets(const model::Signature& signature,
                              const table::Table& table,
                              const model::Rows& rows) {
  if (!signature.encoder.header().target_classes.empty()) {
    return {.is_multi_label = true};
  }
  const ml::Shard truth = signature.ground_truth(table, rows);
  check_targets(truth, table, rows, signature.encoder.header().targets);
  TargetProfile profile;
  profile.largest = std::ranges::max(truth.targets);
  profile.smallest = std::ranges::min(truth.targets);
  profile.has_zero = std::ranges::contains(truth.targets, 0.0);
  profile.is_non_negative = profile.smallest >= 0;
  bool have_long_tails = true;
  for (std::size_t k = 0; have_long_tails && k < truth.target_count; ++k) {
    have_long_tails = has_long_tail(truth, k);
  }
  profile.is_skewed = have_long_tails && profile.is_non_negative;
  profile.spans_magnitudes = have_long_tails;
  for (std::size_t k = 0; profile.spans_magnitudes && k < truth.target_count; ++k) {
    profile_range(truth, k, profile);
  }
  return profile;
}

}  // namespace gradmill::pipeline
