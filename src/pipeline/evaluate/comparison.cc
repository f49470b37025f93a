#include "pipeline/evaluate/comparison.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include <fmt/core.h>

#include "base/checksum.h"
#include "base/error.h"
#include "base/formats/text.h"
#include "model/label_index.h"
#include "model/row_fingerprint.h"
#include "protocol/row_warnings.h"

namespace gradmill::pipeline {
namespace {

constexpr std::size_t kComparedGroupsMax = 100;
constexpr std::size_t kUnknownClassesMax = 1000;

/// Returns the index of a kept column. Throws an error about `option` if the input lacks it.
std::size_t kept_column(const PredictionInput& input, const std::string& name, const char* option) {
  for (std::size_t column = 0; column < input.details.columns(); ++column) {
    if (input.details.name(column) == name) {
      return column;
    }
  }
  throw invalid_option(option, "the data is read as images or texts, which have no columns");
}

std::string written_label(const PredictionInput& input,
                          const model::Signature& signature,
                          std::uint32_t row) {
  if (!input.items.empty()) {
    return input.items[row].label;
  }
  const std::string& target = signature.encoder.header().targets.front();
  return std::string(formats::trimmed(
      std::ranges::find(input.table.columns, target, &table::Column::name)->original_text(row)));
}

GroundTruth truth_for_model(const PredictionInput& input,
                            const model::Signature& signature,
                            const std::string& name) try {
  return ground_truth(input, signature, name);
} catch (const Error& error) {
  throw input.is_table() ? with_context(name, error) : error;
}

/// Removes the `rows` that a model did not predict, and returns a warning if there are any.
Diagnostics remove_unpredicted(const ComparedModel& compared,
                               const RowDetails& details,
                               model::Rows& rows) {
  const PredictionsView view = compared.predictions.view(compared.layout);
  const auto has_error = [&](std::uint32_t row) { return view.error_at(row).has_value(); };
  const auto found = std::ranges::find_if(rows, has_error);
  if (found == rows.end()) {
    return {};
  }
  const std::uint32_t first = *found;
  return {{.code = "unusable_rows",
           .message = fmt::format(
               "rows that {} cannot predict are excluded: {} of {}, first at row {}: {}",
               compared.name,
               std::erase_if(rows, has_error),
               view.rows(),
               first + 1,
               details.error(first, view.error_at(first).value()))}};
}

}  // namespace

ComparisonBuilder::ComparisonBuilder(EvaluationOptions options) : options_(std::move(options)) {
  if (options_.resamples != 0 && (options_.resamples < 100 || options_.resamples > 10'000)) {
    throw invalid_option("resamples", "must be 0, or from 100 to 10000");
  }
  double largest = 0;
  for (const double weight : options_.weights) {
    require_input(std::isfinite(weight) && weight >= 0, "sample weights must be non-negative");
    largest = std::max(largest, weight);
  }
  for (const double weight : options_.weights) {  // The metric library keeps weights as floats.
    result_.weights.push_back(weight > 0 ? static_cast<float>(weight / largest) : 0);
  }
}

PredictionInput ComparisonBuilder::read_with_columns(const ComparisonReader& read) const try {
  std::vector<std::string> keep = {options_.by, options_.weight};
  std::erase(keep, "");
  return read(keep);
} catch (const Error& error) {
  if (error.diagnostic().option == "keep") {  // An evaluation has no such option.
    throw invalid_input(error.diagnostic().message);
  }
  throw;
}

void ComparisonBuilder::describe_task(const model::Signature& signature,
                                      const PredictionInput& input) {
  const table::Header& header = signature.encoder.header();
  if (signature.labels.empty()) {
    result_.targets = header.target_names("value");
  }
  result_.is_multi_label = !header.target_classes.empty();
  result_.positive_class = signature.decision.positive_class;
  data_rows_ = input.rows();
  result_.rows = model::rows_from(0, data_rows_);
  result_.truth.assign(data_rows_ * std::max<std::size_t>(1, result_.targets.size()), NAN);
  if (!options_.weight.empty()) {
    kept_column(input, options_.weight, "weight");
  }
  for (const std::size_t size : {options_.groups.size(), options_.weights.size()}) {
    require_input(size == 0 || size == data_rows_,
                  fmt::format("there are {} groups or weights for {} rows", size, data_rows_));
  }
  const bool has_column = options_.groups.empty() && !options_.by.empty();
  const std::size_t by = has_column ? kept_column(input, options_.by, "by") : 0;
  for (std::uint32_t row = 0; row < (has_column ? data_rows_ : options_.groups.size()); ++row) {
    const std::string group = has_column ? input.details.field(row, by) : options_.groups[row];
    result_.groups[std::string(formats::trimmed(group))].push_back(row);
    if (result_.groups.size() > kComparedGroupsMax) {
      throw invalid_option(
          "by",
          fmt::format("there are more than {} groups; choose a column with fewer values",
                      kComparedGroupsMax));
    }
  }
}

std::vector<std::uint32_t> ComparisonBuilder::add_classes(const std::vector<std::string>& labels) {
  const std::vector<std::string> earlier = result_.labels;
  const model::LabelIndex index(earlier);
  std::vector<std::uint32_t> classes;
  for (const std::string& label : labels) {
    classes.push_back(
        static_cast<std::uint32_t>(index.find(label).value_or(result_.labels.size())));
    if (classes.back() == result_.labels.size()) {
      result_.labels.push_back(label);
    }
  }
  return classes;
}

/// Returns whether the newest model agrees with the earlier ones on the true values.
bool ComparisonBuilder::add_truth(const GroundTruth& truth,
                                  const PredictionInput& input,
                                  const model::Signature& signature) {
  bool agrees = true;
  const auto set = [&](std::size_t position, double value) {
    const double earlier = std::exchange(result_.truth[position], value);
    agrees = agrees && (std::isnan(earlier) || earlier == value);
  };
  const std::vector<std::uint32_t>& classes = result_.models.back().classes;
  const std::size_t width = result_.targets.size();
  for (std::size_t n = 0; n < truth.rows.size(); ++n) {
    const std::uint32_t row = truth.rows[n];
    if (width > 0) {
      for (std::size_t k = 0; k < width; ++k) {
        set(row * width + k, truth.values.targets[n * width + k]);
      }
    } else if (truth.values.labels[n] < classes.size()) {
      set(row, classes[truth.values.labels[n]]);
    } else {
      unknown_[row] = written_label(input, signature, row);
    }
  }
  std::erase_if(result_.rows,
                [&](std::uint32_t row) { return !std::ranges::binary_search(truth.rows, row); });
  return agrees;
}

void ComparisonBuilder::add_warnings(const Diagnostics& warnings) {
  for (const Diagnostic& warning : warnings) {
    if (!std::ranges::contains(result_.warnings, warning)) {
      result_.warnings.push_back(warning);
    }
  }
}

void ComparisonBuilder::add(const std::string& name,
                            const model::Model& model,
                            const ComparisonReader& read,
                            const model::PredictOptions& run) {
  const model::Signature& signature = model.signature();
  const table::Header& header = signature.encoder.header();
  const PredictionInput input = read_with_columns(read);
  const GroundTruth truth = truth_for_model(input, signature, name);
  if (result_.models.empty()) {
    describe_task(signature, input);
  }
  result_.models.push_back(
      {name, model.layout(), {}, add_classes(signature.labels), signature.decision.threshold()});
  const std::string both = result_.models.front().name + " and " + name;
  require_input(input.rows() == data_rows_, both + " read different numbers of rows from the data");
  require_input(model.layout().target_count == result_.targets.size() &&
                    header.target_classes.empty() != result_.is_multi_label &&
                    add_truth(truth, input, signature),
                both + " predict different targets, so they cannot be compared");
  if (result_.weights.empty()) {
    const std::vector<float> weights = evaluation_weights(input.table, signature, options_.weight);
    result_.weights.assign(weights.begin(), weights.end());
  }
  if (!header.weight.empty()) {
    trained_weight_ = header.weight;
  }
  ComparedModel& compared = result_.models.back();
  compared.predictions = predict_range(model, input, 0, data_rows_, run);
  add_warnings(RowWarnings(compared.predictions.view(compared.layout)).appended_to(input.warnings));
  add_warnings(truth.warnings);
  constexpr double kTrainingShareMin = 0.05;
  if (const double share = model::training_row_share(signature, input.table);
      share >= kTrainingShareMin) {
    add_warnings({{.code = "training_rows",
                   .message = fmt::format("{} was trained on about {:.0f}% of these rows, so its "
                                          "metrics are optimistic; evaluate it on other rows",
                                          name,
                                          5 * std::round(20 * share))}});
  }
  if (!signature.group.empty() && result_.subjects.empty() && options_.resamples > 0) {
    add_subjects(signature.group, input.table);
  }
  add_warnings(remove_unpredicted(compared, input.details, result_.rows));
}

void ComparisonBuilder::add_subjects(const std::string& column, const table::Table& table) {
  const auto found = std::ranges::find(table.columns, column, &table::Column::name);
  if (found == table.columns.end()) {
    add_warnings(
        {{.code = "missing_groups",
          .column = column,
          .message =
              "the data lacks the group column " + formats::in_quotes(column) +
              ", so the intervals assume independent rows; add it if a group has several rows"}});
    return;
  }
  result_.subject_column = column;
  for (std::size_t row = 0; row < table.rows(); ++row) {
    // A row without a group is a subject of its own.
    result_.subjects.push_back(found->cells[row].is_missing()
                                   ? row
                                   : checksum(formats::trimmed(found->original_text(row))));
  }
}

void ComparisonBuilder::add_unknown_classes() {
  std::map<std::string_view, std::size_t> added;
  for (const std::uint32_t row : result_.rows) {
    if (unknown_.contains(row) && std::isnan(result_.truth[row])) {
      const auto [entry, is_new] = added.emplace(unknown_[row], result_.labels.size());
      if (is_new) {
        result_.labels.push_back(unknown_[row]);
      }
      result_.truth[row] = static_cast<double>(entry->second);
    }
  }
  require_input(added.size() <= kUnknownClassesMax,
                fmt::format("the data has {} classes that no model knows; check its label column",
                            added.size()));
}

Comparison ComparisonBuilder::finish() && {
  if (!result_.weights.empty()) {
    std::erase_if(result_.rows, [&](std::uint32_t row) { return result_.weights[row] == 0; });
  } else if (!trained_weight_.empty()) {
    result_.warnings.push_back(unweighted_warning(trained_weight_));
  }
  require_input(!result_.rows.empty(),
                "no row has a label, a positive weight and a prediction from every model");
  add_unknown_classes();
  for (auto& group : result_.groups) {
    std::erase_if(group.second, [&](std::uint32_t row) {
      return !std::ranges::binary_search(result_.rows, row);
    });
  }
  std::erase_if(result_.groups, [](const auto& group) { return group.second.empty(); });
  return std::move(result_);
}

}  // namespace gradmill::pipeline
