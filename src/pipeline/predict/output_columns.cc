#include "pipeline/predict/output_columns.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include "pipeline/predict/prediction_json.h"

namespace gradmill::pipeline {
namespace {

using ColumnKind = OutputColumn::Kind;

OutputColumn positive_class_column(const OutputNames& names, std::size_t target) {
  return {"probability of " + names.targets[target] + '=' + names.labels[2 * target + 1],
          ColumnKind::kValue,
          target};
}

ColumnKind target_kind(const OutputNames& names) {
  return names.labels.empty()     ? ColumnKind::kValue
         : names.is_multi_label() ? ColumnKind::kTargetLabel
                                  : ColumnKind::kLabel;
}

// The names are fixed, so that a job's output can be printed without fetching its model.
void add_text_columns(const OutputNames& names,
                      const OutputOptions& options,
                      std::vector<OutputColumn>& columns) {
  if (names.layout.class_bytes() > 0 && !options.has_names) {
    columns.push_back({"class", ColumnKind::kClass});
  }
  for (std::size_t k = 0; k < names.targets.size(); ++k) {
    const std::string suffix = names.targets.size() == 1 ? "" : fmt::format("_{}", k + 1);
    columns.push_back({(names.labels.empty() ? "value" : "label") + suffix, target_kind(names), k});
    if (!names.labels.empty()) {
      columns.push_back(
          {"probability" + suffix,
           names.is_multi_label() ? ColumnKind::kTargetProbability : ColumnKind::kProbability,
           k});
    }
    if (options.intervals) {
      columns.push_back({"lower" + suffix, ColumnKind::kLower, k});
      columns.push_back({"upper" + suffix, ColumnKind::kUpper, k});
    }
  }
}

void add_appended_columns(const OutputNames& names,
                          const OutputOptions& options,
                          std::vector<OutputColumn>& columns) {
  for (std::size_t k = 0; k < names.targets.size(); ++k) {
    columns.push_back({"predicted " + names.targets[k], target_kind(names), k});
    if (options.intervals) {
      columns.push_back({names.targets[k] + " lower", ColumnKind::kLower, k});
      columns.push_back({names.targets[k] + " upper", ColumnKind::kUpper, k});
    }
  }
  for (std::size_t k = 0; !names.labels.empty() && k < names.targets.size(); ++k) {
    columns.push_back(names.is_multi_label()
                          ? positive_class_column(names, k)
                          : OutputColumn{"probability", ColumnKind::kProbability});
  }
}

void add_table_columns(const OutputNames& names,
                       const OutputOptions& options,
                       bool has_errors,
                       std::vector<OutputColumn>& columns) {
  std::set<std::string> taken(names.targets.begin(), names.targets.end());
  const auto make_unique = [&](OutputColumn& column) {
    while (!taken.insert(column.name).second) {
      column.name += '_';
    }
  };
  const auto add = [&](const OutputColumn& column) { make_unique(columns.emplace_back(column)); };
  std::ranges::for_each(columns, make_unique);
  for (std::size_t k = 0; k < names.targets.size(); ++k) {
    columns.push_back({names.targets[k], target_kind(names), k});
    if (names.is_multi_label()) {
      add(positive_class_column(names, k));
    }
    if (options.intervals) {
      const std::string prefix = names.targets.size() == 1 ? "" : names.targets[k] + ' ';
      add({prefix + "lower", ColumnKind::kLower, k});
      add({prefix + "upper", ColumnKind::kUpper, k});
    }
  }
  const PredictionLayout& layout = names.layout;
  if (layout.class_bytes() > 0 &&
      (options.has_names || options.top > 0 || layout.probabilities == 0)) {
    add({"probability", ColumnKind::kProbability});
  }
  for (std::size_t rank = 1; rank < options.top && rank < layout.probabilities; ++rank) {
    add({fmt::format("label {}", rank + 1), ColumnKind::kLabel, rank});
    add({fmt::format("probability {}", rank + 1), ColumnKind::kProbability, rank});
  }
  for (std::size_t k = 0; k < options.listed_classes(layout); ++k) {
    add({"probability of " + names.labels[k], ColumnKind::kClassProbability, k});
  }
  if (has_errors) {
    add({"error", ColumnKind::kError});
  }
}

}  // namespace

OutputNames::OutputNames(const ServedModel& model, const table::Header& header)
    : model_in_json(json_string(model.model)), version(model.version), layout(model.layout) {
  if (layout.embedding > 0) {
    targets = table::Encoder::plain(1, layout.embedding).header().target_names("value");
    return;
  }
  targets = header.target_names(model.labels.empty() ? "value" : "label");
  labels = model.labels;
  for (const auto& classes : header.target_classes) {
    labels.insert(labels.end(), classes.begin(), classes.end());
  }
  labels_in_json.resize(labels.size());
  std::ranges::transform(labels, labels_in_json.begin(), json_string);
}

std::vector<OutputColumn> output_columns(const OutputNames& names,
                                         const OutputOptions& options,
                                         bool has_errors) {
  std::vector<OutputColumn> columns;
  columns.reserve(options.details.columns());
  for (std::size_t k = 0; k < options.details.columns(); ++k) {
    columns.push_back({options.details.name(k), ColumnKind::kInput, k});
  }
  if (options.has_names) {
    columns.push_back({"name", ColumnKind::kName});
  }
  if (options.format == OutputFormat::kText) {
    add_text_columns(names, options, columns);
  } else if (options.format == OutputFormat::kAppendedCsv) {
    add_appended_columns(names, options, columns);
    if (has_errors) {
      columns.push_back({"error", ColumnKind::kError});
    }
  } else {
    add_table_columns(names, options, has_errors, columns);
  }
  return columns;
}

}  // namespace gradmill::pipeline
