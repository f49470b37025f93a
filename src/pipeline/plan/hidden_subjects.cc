#include "pipeline/plan/hidden_subjects.h"

#include <algorithm>
#include <cmath>
#include <optional>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/formats/text.h"
#include "ml/numerics/split_mix.h"
#include "table/profile/column_summary.h"

namespace gradmill::pipeline {
namespace {

constexpr double kRowsPerSubjectMin = 3;
/// Longer runs are more likely shops or weather stations, which the model will see again.
constexpr double kRowsPerSubjectMax = 500;

/// A row, the next row of the sample, and a random row.
struct Neighbours {
  std::uint32_t row = 0;
  std::uint32_t next = 0;
  std::uint32_t random = 0;
};

/// How a column changes from one row to the next.
struct ColumnRuns {
  std::size_t column = 0;
  double rate = 1;    ///< The share of rows that start a run, corrected for runs of equal values.
  double chance = 1;  ///< The probability that two random rows have equal values.
  double rises = 0;
  double falls = 0;
};

class SubjectSearch {
 public:
  SubjectSearch(const table::Table& sample,
                std::span<const std::uint64_t> positions,
                const table::Schema& schema)
      : sample_(sample), schema_(schema) {
    const std::size_t pairs_max =
        std::clamp<std::size_t>(1'000'000 / sample.columns.size(), 1000, 20'000);
    ml::SplitMix64 random(1);
    for (std::uint32_t row = 0; row + 1 < positions.size(); ++row) {
      pairs_.push_back({row, row + 1, random.below(static_cast<std::uint32_t>(positions.size()))});
    }
    // In the sample of a large table, only the closest rows are likely to share their subject.
    const auto gap = [&](const Neighbours& pair) {
      return positions[pair.next] - positions[pair.row];
    };
    std::ranges::sort(pairs_, {}, [&](const Neighbours& pair) {
      return std::tuple(gap(pair), pair.random, pair.row);
    });
    pairs_.resize(std::min(pairs_.size(), pairs_max));
    std::erase_if(pairs_, [&](const Neighbours& pair) { return gap(pair) > 2; });
    for (const Neighbours& pair : pairs_) {
      steps_ += static_cast<double>(gap(pair));
    }
  }

  HiddenSubjects run() const {
    std::vector<ColumnRuns> columns;
    std::optional<ColumnRuns> attribute;
    for (std::size_t n = 0; n < sample_.columns.size() && steps_ > 0; ++n) {
      if (schema_.is_feature(n)) {
        const ColumnRuns& runs = columns.emplace_back(runs_of(n));
        if (is_attribute(runs) && (!attribute || runs.rate < attribute->rate)) {
          attribute = runs;
        }
      }
    }
    if (!attribute || !has_similar_labels(attribute->column)) {
      return {};
    }
    HiddenSubjects subjects = {{}, static_cast<std::uint64_t>(std::llround(1 / attribute->rate))};
    std::vector<std::size_t> shared;
    for (const ColumnRuns& runs : columns) {
      if (runs.rate <= 1.5 * attribute->rate) {
        if (1.5 * runs.rate >= attribute->rate && is_name(runs)) {
          return {};
        }
        subjects.columns.push_back(schema_.columns[runs.column].name);
        shared.push_back(runs.column);
      }
    }
    return can_identify(shared, attribute->rate * static_cast<double>(schema_.rows))
               ? subjects
               : HiddenSubjects();
  }

 private:
  [[nodiscard]] ColumnRuns runs_of(std::size_t column) const {
    const table::Cells& cells = sample_.columns[column].cells;
    ColumnRuns runs = {column};
    double changes = 0;
    double differences = 0;
    for (const auto& [row, next, random] : pairs_) {
      changes += cells[row] != cells[next] ? 1 : 0;
      differences += cells[row] != cells[random] ? 1 : 0;
      if (cells[row].is_number() && cells[next].is_number()) {
        runs.rises += cells[next].number() > cells[row].number() ? 1 : 0;
        runs.falls += cells[next].number() < cells[row].number() ? 1 : 0;
      }
    }
    const double different = differences / static_cast<double>(pairs_.size());
    runs.chance = 1 - different;
    runs.rate = differences >= 30 ? changes / steps_ / different : 1;
    return runs;
  }

  /// Returns whether a column is a measurement that is constant in runs, and by which the table is
  /// not sorted.
  [[nodiscard]] bool is_attribute(const ColumnRuns& runs) const {
    constexpr double kChangesMin = 15;
    const double fewer = std::min(runs.rises, runs.falls);
    return schema_.columns[runs.column].type == table::ColumnType::kNumber && runs.chance < 0.2 &&
           runs.rate * kRowsPerSubjectMin <= 1 && runs.rate * kRowsPerSubjectMax >= 1 &&
           fewer >= kChangesMin && 3 * fewer >= runs.rises + runs.falls;
  }

  /// Returns whether a column says who or when, so that the user can choose a split by it.
  [[nodiscard]] bool is_name(const ColumnRuns& runs) const {
    const table::ColumnSummary& column = schema_.columns[runs.column];
    const double runs_in_table = runs.rate * static_cast<double>(schema_.rows);
    return table::is_identifier_name(column.name) ||
           (column.type != table::ColumnType::kNumber &&
            2 * static_cast<double>(column.values) > runs_in_table);
  }

  /// Returns whether `columns` tell many of the table's `runs` apart. A few values that each return
  /// in many runs, such as the makes of cars, are ordinary categories.
  [[nodiscard]] bool can_identify(std::span<const std::size_t> columns, double runs) const {
    constexpr double kRunsAlikeMax = 5;
    constexpr double kManyRuns = 500;
    const auto alike = std::ranges::count_if(pairs_, [&](const Neighbours& pair) {
      return std::ranges::all_of(columns, [&](std::size_t column) {
        const table::Cells& cells = sample_.columns[column].cells;
        return cells[pair.row] == cells[pair.random];
      });
    });
    return static_cast<double>(alike) * std::min(runs, kManyRuns) <=
           kRunsAlikeMax * static_cast<double>(pairs_.size());
  }

  /// A sign test of whether the labels within the runs of `column` are closer than random ones.
  [[nodiscard]] bool has_similar_labels(std::size_t column) const {
    const table::Cells& runs = sample_.columns[column].cells;
    const table::Cells& labels = sample_.columns[schema_.targets.front()].cells;
    const bool is_numeric = schema_.classes.empty() && schema_.target_classes.empty();
    const auto distance = [&](table::Cell a, table::Cell b) {
      return is_numeric && a.is_number() && b.is_number() ? std::abs(a.number() - b.number())
                                                          : a != b;
    };
    double closer = 0;
    double farther = 0;
    for (const auto& [row, next, random] : pairs_) {
      if (runs[row] == runs[next] && schema_.is_label(labels[row]) &&
          schema_.is_label(labels[next]) && schema_.is_label(labels[random])) {
        const double margin =
            distance(labels[row], labels[random]) - distance(labels[row], labels[next]);
        closer += margin > 0 ? 1 : 0;
        farther += margin < 0 ? 1 : 0;
      }
    }
    return closer - farther > 4 * std::sqrt(closer + farther) && closer > 1.1 * farther;
  }

  const table::Table& sample_;
  const table::Schema& schema_;
  std::vector<Neighbours> pairs_;
  double steps_ = 0;  // The sum of the distances of the pairs in the table.
};

}  // namespace

Diagnostic HiddenSubjects::warning() const {
  if (columns.empty()) {
    return {};
  }
  constexpr std::size_t kNamedMax = 6;
  std::vector<std::string> names;
  for (const std::string& column : std::span(columns).first(std::min(kNamedMax, columns.size()))) {
    names.push_back(formats::in_quotes(column));
  }
  return {
      .code = "hidden_subjects",
      .column = columns.front(),
      .message = fmt::format(
          "runs of about {} consecutive rows seem to describe one subject, because they share {}{} "
          "and have similar labels; each subject is kept in one fold, so that the model suits new "
          "subjects. If it is meant for further rows of the same subjects, shuffle the table",
          rows_per_subject,
          fmt::join(names, ", "),
          columns.size() > kNamedMax ? " and more," : "")};
}

HiddenSubjects find_hidden_subjects(const table::Table& sample,
                                    std::span<const std::uint64_t> positions,
                                    const table::Schema& schema) {
  return SubjectSearch(sample, positions, schema).run();
}

}  // namespace gradmill::pipeline
