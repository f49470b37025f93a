// Detects tables whose rows are not independent, so that random folds would flatter a model.
#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>
#include <random>
#include <string_view>
#include <utility>

#include <fmt/core.h>

#include "base/formats/text.h"
#include "base/plain_text.h"
#include "pipeline/plan/folds.h"
#include "table/date_text.h"
#include "table/text_input.h"

namespace gradmill::pipeline {
namespace {

constexpr std::size_t kSuggestionRowsMin = 30;
constexpr std::uint64_t kSuggestionValuesMin = 10;
constexpr double kSimilar = 0.25;  // An intraclass correlation of 0.44 for normal values.

/// Returns whether a column's values repeat often enough to identify subjects.
bool has_repeated_values(const table::ColumnSummary& column, const table::Schema& schema) {
  return 3 * column.values <= 2 * (schema.rows - column.missing);
}

/// Returns how many rows to examine. By the birthday problem, n rows of a column with v values
/// contain about n * n / (2 * v) pairs of the same subject, and a few hundred are needed.
std::size_t suggestion_row_count(const table::Schema& schema) {
  std::uint64_t values = 0;
  for (const table::ColumnSummary& column : schema.columns) {
    values = std::max(values, has_repeated_values(column, schema) ? column.values : 0);
  }
  return static_cast<std::size_t>(std::max(8192.0, std::sqrt(1000 * static_cast<double>(values))));
}

/// Draws labelled rows in file order, by selection sampling (Knuth's Algorithm S).
std::vector<std::uint32_t> draw_suggestion_rows(const table::Table& table,
                                                const table::Schema& schema,
                                                std::mt19937_64& random) {
  const table::Cells& labels = table.columns[schema.targets.front()].cells;
  const std::size_t wanted = suggestion_row_count(schema);
  std::vector<std::uint32_t> rows;
  for (std::uint32_t row = 0; row < labels.size(); ++row) {
    if (random() % (labels.size() - row) < wanted - rows.size() && schema.is_label(labels[row])) {
      rows.push_back(row);
    }
  }
  return rows;
}

bool is_time_name(const std::string& name) {
  constexpr std::array<std::string_view, 7> kNames = {
      "time", "timestamp", "date", "day", "week", "month", "year"};
  return std::ranges::count(kNames,
                            table::to_lower_ascii(name.substr(name.find_last_of("_ .-") + 1))) > 0;
}

/// A row, another row of its group, and a row of a different group.
struct RowTriplet {
  std::uint32_t anchor = 0;
  std::uint32_t same = 0;
  std::uint32_t other = 0;
};

/// Groups shuffled `rows` by `column`. If the column may be a measurement, the different group is
/// that of the next value, so that a smooth dependence on the column is not taken for clustering.
std::vector<RowTriplet> make_row_triplets(const table::Column& column,
                                          std::span<const std::uint32_t> rows,
                                          bool may_be_measurement) {
  std::vector<std::pair<double, std::uint32_t>> keyed;
  for (const std::uint32_t row : rows) {
    if (const table::Cell cell = column.cells[row]; !cell.is_missing()) {
      // Strings get fractional keys, which differ from those of integer IDs in the same column.
      keyed.emplace_back(cell.is_number() ? cell.number() : cell.text() + 0.5, row);
    }
  }
  const auto key = &std::pair<double, std::uint32_t>::first;
  std::ranges::stable_sort(keyed, {}, key);
  const auto end_of_group = [&](std::size_t n) {
    return static_cast<std::size_t>(std::ranges::upper_bound(keyed, keyed[n].first, {}, key) -
                                    keyed.begin());
  };
  std::vector<RowTriplet> triplets;
  for (std::size_t begin = 0, end = 0; begin < keyed.size(); begin = end) {
    end = end_of_group(begin);
    const std::size_t next_rows = end < keyed.size() ? end_of_group(end) - end : 0;
    for (std::size_t n = begin; n + 1 < end; ++n) {
      if (!may_be_measurement) {
        triplets.push_back({keyed[n].second, keyed[n + 1].second, rows[n]});
      } else if (n - begin < next_rows) {
        triplets.push_back({keyed[n].second, keyed[n + 1].second, keyed[end + n - begin].second});
      }
    }
  }
  return triplets;
}

/// Returns 1 - (distance within groups) / (distance between groups), which is 1 if `cells` are
/// constant in each group. Returns 0 unless a sign test finds the difference significant.
double similarity_in_groups(const table::Cells& cells,
                            bool is_numeric,
                            std::span<const RowTriplet> triplets) {
  const auto distance = [&](table::Cell a, table::Cell b) {
    if (!is_numeric) {
      return a == b ? 0.0 : 1.0;
    }
    return a.is_number() && b.is_number() ? std::abs(a.number() - b.number()) : 0.0;
  };
  double within = 0;
  double between = 0;
  double closer = 0;
  double farther = 0;
  for (const RowTriplet& triplet : triplets) {
    const double same = distance(cells[triplet.anchor], cells[triplet.same]);
    const double other = distance(cells[triplet.anchor], cells[triplet.other]);
    within += same;
    between += other;
    closer += same < other ? 1 : 0;
    farther += same > other ? 1 : 0;
  }
  return closer - farther > 4 * std::sqrt(closer + farther) ? 1 - within / between : 0;
}

/// Returns the mean similarity of the first few features other than column `group`.
double feature_similarity(const table::Table& table,
                          const table::Schema& schema,
                          std::size_t group,
                          std::span<const RowTriplet> triplets) {
  constexpr int kFeaturesCompared = 32;
  double sum = 0;
  int count = 0;
  for (std::size_t n = 0; n < table.columns.size() && count < kFeaturesCompared; ++n) {
    if (n != group && schema.is_feature(n)) {
      sum += similarity_in_groups(
          table.columns[n].cells, schema.columns[n].type == table::ColumnType::kNumber, triplets);
      ++count;
    }
  }
  return sum / std::max(1, count);
}

/// Returns whether the IDs of column `n` are combined freely with those of another column, like
/// users and films. A model of such a table is meant for known IDs.
bool is_crossed_with_other_ids(const table::Table& table,
                               const table::Schema& schema,
                               std::size_t n,
                               std::span<const std::uint32_t> rows) {
  const auto determines = [&](std::size_t first, std::size_t second) {
    return similarity_in_groups(table.columns[second].cells,
                                false,
                                make_row_triplets(table.columns[first], rows, false)) >= kSimilar;
  };
  for (std::size_t other = 0; other < table.columns.size(); ++other) {
    if (const table::ColumnSummary& column = schema.columns[other];
        other != n && schema.is_feature(other) && is_subject_name(column.name) &&
        column.values >= kSuggestionValuesMin && has_repeated_values(column, schema) &&
        !determines(n, other) && !determines(other, n)) {
      return true;
    }
  }
  return false;
}

/// Rates the evidence that column `n` identifies subjects. Returns 0 if it is insufficient.
double subject_evidence(const table::Table& table,
                        const table::Schema& schema,
                        std::size_t n,
                        std::span<const std::uint32_t> rows) {
  constexpr double kNearlyConstant = 0.9;
  constexpr std::size_t kMeasurementsMax = 200;  // Wider tables would take seconds to examine.
  const table::ColumnSummary& summary = schema.columns[n];
  const bool is_named = is_subject_name(summary.name);
  const bool may_be_measurement = !is_named && summary.type == table::ColumnType::kNumber;
  const auto is_fraction = [&](std::uint32_t row) {
    const table::Cell cell = table.columns[n].cells[row];
    return cell.is_number() && cell.number() != std::floor(cell.number());
  };
  if (summary.type == table::ColumnType::kDate || !has_repeated_values(summary, schema) ||
      (may_be_measurement && table.columns.size() > kMeasurementsMax) ||
      std::ranges::any_of(rows, is_fraction)) {
    return 0;
  }
  const std::vector<RowTriplet> triplets =
      make_row_triplets(table.columns[n], rows, may_be_measurement);
  const double label = similarity_in_groups(table.columns[schema.targets.front()].cells,
                                            schema.classes.empty() && schema.target_classes.empty(),
                                            triplets);
  if (!is_named && label < kSimilar) {
    return 0;
  }
  const double features = feature_similarity(table, schema, n, triplets);
  if (is_named) {
    return std::max(label, features) >= kSimilar &&
                   !is_crossed_with_other_ids(table, schema, n, rows)
               ? 2 + label + features
               : 0;
  }
  // A useful category also makes labels similar, so an unremarkable name requires more evidence.
  return features >= 2 * kSimilar || (label >= kNearlyConstant && !may_be_measurement)
             ? label + features
             : 0;
}

/// Returns whether nearly all changes between consecutive `times` have the same direction.
bool is_nearly_monotonic(const std::vector<double>& times) {
  std::size_t rises = 0;
  std::size_t falls = 0;
  for (std::size_t n = 1; n < times.size(); ++n) {
    rises += times[n] > times[n - 1] ? 1U : 0U;
    falls += times[n] < times[n - 1] ? 1U : 0U;
  }
  return std::max(rises, falls) > 19 * std::min(rises, falls);
}

/// Returns whether the Pearson correlation of two series is both sizeable and significant.
bool has_linear_trend(const std::vector<double>& times, const std::vector<double>& labels) {
  const auto rows = static_cast<double>(times.size());
  const double mean_time = std::accumulate(times.begin(), times.end(), 0.0) / rows;
  const double mean_label = std::accumulate(labels.begin(), labels.end(), 0.0) / rows;
  double xx = 0;
  double yy = 0;
  double xy = 0;
  for (std::size_t n = 0; n < times.size(); ++n) {
    const double x = times[n] - mean_time;
    const double y = labels[n] - mean_label;
    xx += x * x;
    yy += y * y;
    xy += x * y;
  }
  return std::abs(xy) > std::max(0.2, 4 / std::sqrt(rows)) * std::sqrt(xx * yy);
}

/// Returns 2 if column `n` is a time by which `rows` are sorted, 1 if it is a date along which the
/// label trends, and 0 otherwise.
double time_evidence(const table::Table& table,
                     const table::Schema& schema,
                     std::size_t n,
                     std::span<const std::uint32_t> rows) {
  const table::ColumnSummary& summary = schema.columns[n];
  const bool is_date = table::has_year(summary.date_format);
  if (!is_date && !is_time_name(summary.name)) {
    return 0;
  }
  const table::Column& column = table.columns[n];
  const table::Cells& truth = table.columns[schema.targets.front()].cells;
  std::vector<double> times;
  std::vector<double> labels;
  for (const std::uint32_t row : rows) {
    if (const std::optional<double> time = time_of_cell(column, summary, column.cells[row])) {
      const double is_first_class = truth[row] == truth[rows.front()] ? 1 : 0;
      times.push_back(*time);
      labels.push_back(truth[row].is_number() ? truth[row].number() : is_first_class);
    }
  }
  if (times.size() < kSuggestionRowsMin) {
    return 0;
  }
  // Dates may restart for each shop or sensor. Numbers that restart are usually days of the month.
  if (is_date ? is_nearly_monotonic(times) : std::ranges::is_sorted(times)) {
    return 2;
  }
  return is_date && has_linear_trend(times, labels) ? 1 : 0;
}

}  // namespace

bool is_subject_name(const std::string& name) {
  constexpr std::array<std::string_view, 9> kNames = {"subject",
                                                      "patient",
                                                      "participant",
                                                      "person",
                                                      "user",
                                                      "customer",
                                                      "speaker",
                                                      "session",
                                                      "device"};
  return table::is_identifier_name(name) ||
         std::ranges::count(kNames, table::to_lower_ascii(name)) > 0;
}

Diagnostic time_split_suggestion(const std::string& column) {
  return {.code = "time_split_suggested",
          .column = column,
          .message = fmt::format("the data may change with the time in column {}, but is "
                                 "validated only within the training period",
                                 formats::in_quotes(column)),
          .remedy = {"time", column, "use {} to validate on later rows"}};
}

Diagnostics split_suggestions(const table::Table& table, const table::Schema& schema) {
  if (schema.group || schema.time) {
    return {};
  }
  std::mt19937_64 random(schema.rows);
  std::vector<std::uint32_t> rows = draw_suggestion_rows(table, schema, random);
  const auto best_column = [&](const auto& evidence_for) {
    std::optional<std::string> best;
    double strongest = 0;
    for (std::size_t n = 0; n < table.columns.size(); ++n) {
      if (schema.columns[n].values < kSuggestionValuesMin || schema.weight == n ||
          std::ranges::contains(schema.targets, n)) {
        continue;
      }
      if (const double evidence = evidence_for(table, schema, n, rows); evidence > strongest) {
        strongest = evidence;
        best = schema.columns[n].name;
      }
    }
    return best;
  };
  Diagnostics warnings;
  if (const std::optional<std::string> name = best_column(time_evidence)) {
    warnings.push_back(time_split_suggestion(*name));
  }
  std::shuffle(rows.begin(), rows.end(), random);
  if (const std::optional<std::string> name = best_column(subject_evidence)) {
    warnings.push_back(
        {.code = "group_split_suggested",
         .column = *name,
         .message = fmt::format("rows with the same {} resemble each other, so the validation "
                                "error is optimistic for new values of that column",
                                formats::in_quotes(*name)),
         .remedy = {"group",
                    name,
                    "if you will predict for new values, use {} to keep such rows in one fold"}});
  }
  return warnings;
}

}  // namespace gradmill::pipeline
