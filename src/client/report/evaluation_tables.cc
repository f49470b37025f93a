#include "client/report/evaluation_tables.h"

#include <algorithm>
#include <cmath>
#include <ostream>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/plain_text.h"
#include "client/report/table.h"
#include "ml/metrics/metric.h"

namespace gradmill::client {
namespace {

using Evaluated = nlohmann::ordered_json;
using EvaluatedCells = std::vector<std::string>;

/// Returns a table whose first `names` columns hold text, and the others numbers.
Table table_of_numbers(const EvaluatedCells& headers, std::size_t names = 1) {
  std::vector<Table::Column> columns;
  for (const std::string& header : headers) {
    columns.push_back(
        {header, columns.size() < names ? Table::Align::kLeft : Table::Align::kRight});
  }
  return Table(std::move(columns));
}

/// Formats `value` with the decimal places that suit numbers of the size `scale`.
std::string evaluated_number(const Evaluated& value, double scale = 1, const char* plus = "") {
  if (!value.is_number()) {
    return "";
  }
  const auto number = value.get<double>();
  const double size = std::abs(scale);
  const int places = size >= 1000 ? 0 : size >= 10 ? 2 : 4;
  return (number > 0 ? plus : "") + (std::abs(number) >= 1e10 || (size > 0 && size < 1e-3)
                                         ? fmt::format("{:.3g}", number)
                                         : fmt::format("{:.{}f}", number, places));
}

/// Returns the metrics to show, the most familiar first.
EvaluatedCells evaluated_metrics(const Evaluated& report) {
  if (report.at("task") == "multi_label") {
    return {"subset_accuracy", "hamming_loss", "log_loss"};
  }
  EvaluatedCells names;
  for (const Metric& metric : kMetrics) {
    const bool is_redundant =
        metric.name == "error" || (metric.name == "f1" && report.at("labels").size() != 2);
    if (!is_redundant && report.at("models").front().at("metrics").contains(metric.name)) {
      names.emplace_back(metric.name);
    }
  }
  return names;
}

Table estimate_table(EvaluatedCells headers, const Evaluated& model) {
  headers.emplace_back("95% INTERVAL");
  if (!model.at("difference").empty()) {
    headers.insert(headers.end(), {"DIFFERENCE", "95% INTERVAL", "VERDICT"});
  }
  return table_of_numbers(headers);
}

/// Appends a metric's value and interval to `cells`, and those of its difference.
EvaluatedCells with_estimate(EvaluatedCells cells,
                             const Evaluated& model,
                             const std::string& name) {
  Evaluated own = model.at("metrics").value(name, Evaluated::object());
  const double scale = own.value("value", 1.0);
  const auto append = [&](Evaluated& estimate, const char* plus) {
    const auto text = [&](const char* key) { return evaluated_number(estimate[key], scale, plus); };
    cells.push_back(text("value"));
    cells.push_back(estimate["lower"].is_null() ? "" : text("lower") + " to " + text("upper"));
  };
  append(own, "");
  if (!model.at("difference").empty()) {
    Evaluated difference = model.at("difference").value(name, Evaluated::object());
    append(difference, "+");
    const auto* const metric = std::ranges::find(kMetrics, name, &Metric::name);
    const bool higher_is_better =
        metric == kMetrics.end() ? name == "subset_accuracy" : metric->higher_is_better;
    const bool is_higher = difference["lower"] > 0;
    cells.emplace_back(difference["lower"].is_null()                          ? ""
                       : difference["lower"] == 0 && difference["upper"] == 0 ? "same"
                       : !is_higher && difference["upper"] >= 0               ? "unclear"
                       : is_higher == higher_is_better                        ? "better"
                                                                              : "worse");
  }
  return cells;
}

/// Returns up to `count` elements of `list`, those with the smallest `key` first.
std::vector<Evaluated> smallest_entries(const Evaluated& list,
                                        std::size_t count,
                                        double (*key)(const Evaluated&)) {
  std::vector<Evaluated> entries(list.begin(), list.end());
  std::ranges::stable_sort(entries, {}, key);
  entries.resize(std::min(count, entries.size()));
  return entries;
}

void write_class_scores(std::ostream& to, Evaluated classes) {
  constexpr std::size_t kShownMax = 30;
  if (classes.size() > kShownMax) {
    to << fmt::format("the {} of {} classes with the lowest F1:\n", kShownMax, classes.size());
    classes = smallest_entries(
        classes, kShownMax, [](const Evaluated& own) { return own.at("f1").get<double>(); });
  }
  Table table = table_of_numbers(
      {"CLASS", "ROWS", "PRECISION", "RECALL", "F1", "FALSE POSITIVES", "FALSE NEGATIVES"});
  for (const Evaluated& own : classes) {
    table.add({own.at("label").get<std::string>(),
               own.at("rows").dump(),
               evaluated_number(own.at("precision")),
               evaluated_number(own.at("recall")),
               evaluated_number(own.at("f1")),
               own.at("false_positives").dump(),
               own.at("false_negatives").dump()});
  }
  table.write(to);
}

void write_frequent_errors(std::ostream& to,
                           const Evaluated& counts,
                           const EvaluatedCells& labels) {
  const auto order = [](const Evaluated& cell) {
    return cell.at("label") == cell.at("predicted") ? 0 : -cell.at("rows").get<double>();
  };
  Table table = table_of_numbers({"ACTUAL", "PREDICTED", "ROWS"}, 2);
  for (const Evaluated& cell : smallest_entries(counts, 10, order)) {
    if (order(cell) < 0) {
      table.add({labels[cell.at("label")], labels[cell.at("predicted")], cell.at("rows").dump()});
    }
  }
  table.write(to << "the most frequent misclassifications:\n");
}

void write_evaluated_matrix(std::ostream& to,
                            const Evaluated& counts,
                            const EvaluatedCells& labels) {
  EvaluatedCells headers = {"ACTUAL \\ PREDICTED"};
  std::vector<EvaluatedCells> rows;
  for (const std::string& label : labels) {
    headers.emplace_back(cut_to_columns(plain_line(label), 80 / labels.size() - 2));
    rows.emplace_back(labels.size() + 1, "0").front() = label;
  }
  for (const Evaluated& cell : counts) {
    rows[cell.at("label")][1 + cell.at("predicted").get<std::size_t>()] = cell.at("rows").dump();
  }
  Table table = table_of_numbers(headers);
  for (const EvaluatedCells& row : rows) {
    table.add(row);
  }
  table.write(to);
}

void write_residual_statistics(std::ostream& to, const Evaluated& residuals) {
  Table table = table_of_numbers(
      {"ACTUAL - PREDICTED", "MEAN", "SD", "MINIMUM", "5%", "MEDIAN", "95%", "MAXIMUM"});
  for (const Evaluated& own : residuals) {
    EvaluatedCells cells = {own.at("target").get<std::string>()};
    for (const char* const key : {"mean", "sd", "minimum", "p5", "median", "p95", "maximum"}) {
      cells.push_back(evaluated_number(own.at(key), own.at("sd")));
    }
    table.add(cells);
  }
  table.write(to);
}

void write_group_scores(std::ostream& to,
                        const Evaluated& report,
                        std::size_t index,
                        const std::string& metric) {
  Table table = estimate_table({plain_line(report.at("by").get<std::string>()), "ROWS", metric},
                               report.at("models").at(index));
  for (const Evaluated& group : report.at("groups")) {
    table.add(with_estimate({group.at("group").get<std::string>(), group.at("rows").dump()},
                            group.at("models").at(index),
                            metric));
  }
  table.write(to);
}

void write_evaluated_model(std::ostream& to, const Evaluated& report, std::size_t index) {
  const Evaluated& model = report.at("models").at(index);
  std::string title = model.at("model");
  if (!model.at("threshold").is_null()) {
    title += " (threshold " + evaluated_number(model.at("threshold")) + ')';
  }
  if (index > 0) {
    title += ", compared with " + report.at("models").front().at("model").get<std::string>();
  }
  Table table = estimate_table({"METRIC", "VALUE"}, model);
  for (const std::string& metric : evaluated_metrics(report)) {
    table.add(with_estimate({metric}, model, metric));
  }
  table.write(to << "\nmodel " << plain_line(title) << '\n');
  if (model.at("metrics").contains("error") && model.at("metrics").at("error").at("lower") == 0) {
    to << "with so few errors, the intervals are too narrow\n";
  }
  if (model.at("residuals").empty()) {
    write_class_scores(to << '\n', model.at("classes"));
  } else {
    write_residual_statistics(to << '\n', model.at("residuals"));
  }
  if (const auto labels = report.at("labels").get<EvaluatedCells>(); labels.size() > 10) {
    write_frequent_errors(to << '\n', model.at("confusion").at("counts"), labels);
  } else if (!labels.empty()) {
    write_evaluated_matrix(to << '\n', model.at("confusion").at("counts"), labels);
  }
}

}  // namespace

void write_evaluation(std::ostream& to, const Evaluated& report, const std::string& group_metric) {
  const EvaluatedCells metrics = evaluated_metrics(report);
  require_input(!metrics.empty(), "no metric is finite on this data");
  require_input(group_metric.empty() || std::ranges::contains(metrics, group_metric),
                fmt::format("--metric: choose one of: {}", fmt::join(metrics, ", ")));
  to << report.at("rows") << (report.at("weighted").get<bool>() ? " weighted" : "")
     << (report.at("rows") == 1 ? " row of " : " rows of ")
     << plain_line(report.at("data").get<std::string>());
  if (const Evaluated& positive = report.at("positive_class"); !positive.is_null()) {
    to << "; the positive class is " << quoted_value(positive.get<std::string>(), 40);
  }
  if (const std::string column = report.value("resampled_by", ""); !column.empty()) {
    to << "; the intervals resample whole groups of " << quoted_value(column, 40);
  }
  to << '\n';
  for (std::size_t index = 0; index < report.at("models").size(); ++index) {
    write_evaluated_model(to, report, index);
    if (!report.at("groups").empty()) {
      write_group_scores(
          to << '\n', report, index, group_metric.empty() ? metrics.front() : group_metric);
    }
  }
  to << std::flush;
}

}  // namespace gradmill::client
