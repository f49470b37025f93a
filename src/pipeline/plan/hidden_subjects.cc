#include "pipeline/plan/hidden_subjects.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/formats/text.h"
#include "ml/numerics/split_mix.h"
#include "pipeline/plan/folds.h"

namespace gradmill::pipeline {
namespace {

constexpr double kRowsPerSubjectMin = 3;
/// Many tables are loosely ordered, which gives their categories short runs.
constexpr double kRowsPerCategoryMin = 8;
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
  double chance = 1;  ///< The probability that two random rows have the same known value.
  double rises = 0;
  double falls = 0;
  /// The mean size of a change, over the mean difference between two random rows that differ. It is
  /// near 1 for a subject's attribute, and small for a quantity that drifts along the table.
  double jump = 0;
};

/// Texts are numbered as they first appear, so those of a sorted column rise, like its numbers.
double order_of(table::Cell cell) {
  return cell.is_missing() ? NAN : cell.is_number() ? cell.number() : cell.text();
}

/// The mean magnitude of the differences that are finite and not zero.
struct MeanChange {
  double sum = 0;
  double count = 0;

  void add(double difference) {
    if (std::isfinite(difference) && difference != 0) {
      sum += std::abs(difference);
      ++count;
    }
  }
  [[nodiscard]] double mean() const { return sum / std::max(1.0, count); }
};

/// Returns whether a column is constant in runs, although the table is not sorted by it.
bool is_attribute(const ColumnRuns& runs, bool is_number) {
  constexpr double kChangesMin = 15;
  const double fewer = std::min(runs.rises, runs.falls);
  return runs.chance < 0.2 && runs.jump >= 0.5 &&
         runs.rate * (is_number ? kRowsPerSubjectMin : kRowsPerCategoryMin) <= 1 &&
         runs.rate * kRowsPerSubjectMax >= 1 && fewer >= kChangesMin &&
         3 * fewer >= runs.rises + runs.falls;
}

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

  [[nodiscard]] HiddenSubjects run() const {
    std::vector<ColumnRuns> columns;
    for (std::size_t n = 0; n < sample_.columns.size() && steps_ > 0; ++n) {
      if (schema_.is_feature(n)) {
        columns.push_back(runs_of(n));
      }
    }
    std::vector<ColumnRuns> attributes;
    std::ranges::copy_if(columns, std::back_inserter(attributes), [&](const ColumnRuns& runs) {
      return is_attribute(runs, schema_.columns[runs.column].type == table::ColumnType::kNumber);
    });
    std::ranges::stable_sort(attributes, {}, &ColumnRuns::rate);
    // The longest runs may be something wider, such as the hospitals of the patients.
    for (const ColumnRuns& attribute : attributes) {
      HiddenSubjects subjects = {{}, static_cast<std::uint64_t>(std::llround(1 / attribute.rate))};
      std::vector<std::size_t> shared;
      for (const ColumnRuns& runs : columns) {
        if (runs.rate <= 1.5 * attribute.rate) {
          if (1.5 * runs.rate >= attribute.rate && is_name(runs)) {
            return {};
          }
          subjects.columns.push_back(schema_.columns[runs.column].name);
          shared.push_back(runs.column);
        }
      }
      const auto has_it = [&](std::size_t target) {
        return has_similar_labels(attribute.column, target);
      };
      if (std::ranges::any_of(schema_.targets, has_it) && can_identify(shared, attribute)) {
        return subjects;
      }
    }
    return {};
  }

 private:
  [[nodiscard]] ColumnRuns runs_of(std::size_t column) const {
    const table::Cells& cells = sample_.columns[column].cells;
    ColumnRuns runs = {column};
    double changes = 0;
    double differences = 0;
    double matches = 0;
    MeanChange to_next;
    MeanChange to_random;
    for (const auto& [row, next, random] : pairs_) {
      to_next.add(order_of(cells[next]) - order_of(cells[row]));
      to_random.add(order_of(cells[random]) - order_of(cells[row]));
      changes += cells[row] != cells[next] ? 1 : 0;
      differences += cells[row] != cells[random] ? 1 : 0;
      matches += cells[row] == cells[random] && !cells[row].is_missing() ? 1 : 0;
      runs.rises += order_of(cells[next]) > order_of(cells[row]) ? 1 : 0;
      runs.falls += order_of(cells[next]) < order_of(cells[row]) ? 1 : 0;
    }
    const double different = differences / static_cast<double>(pairs_.size());
    runs.chance = matches / static_cast<double>(pairs_.size());
    runs.rate = differences >= 30 ? changes / steps_ / different : 1;
    runs.jump = to_random.mean() > 0 ? to_next.mean() / to_random.mean() : 0;
    return runs;
  }

  /// Returns whether a column says who or when, so that the user can choose a split by it.
  [[nodiscard]] bool is_name(const ColumnRuns& runs) const {
    const table::ColumnSummary& column = schema_.columns[runs.column];
    const bool has_one_value_per_run =
        2 * static_cast<double>(column.values) > runs.rate * static_cast<double>(schema_.rows);
    const bool is_sorted = 10 * std::min(runs.rises, runs.falls) < runs.rises + runs.falls;
    if (column.type == table::ColumnType::kDate) {
      return std::ranges::count(schema_.warnings, time_split_suggestion(column.name)) > 0;
    }
    return (is_subject_name(column.name) && can_identify({&runs.column, 1}, runs)) ||
           (has_one_value_per_run && (is_sorted || column.type != table::ColumnType::kNumber));
  }

  /// Returns whether `columns` tell many of the `runs` apart. A few values that each return in many
  /// runs, such as the makes of cars, are ordinary categories.
  [[nodiscard]] bool can_identify(std::span<const std::size_t> columns,
                                  const ColumnRuns& runs) const {
    constexpr double kRunsAlikeMax = 5;
    constexpr double kManyRuns = 500;
    const auto alike = std::ranges::count_if(pairs_, [&](const Neighbours& pair) {
      return std::ranges::all_of(columns, [&](std::size_t column) {
        const table::Cells& cells = sample_.columns[column].cells;
        return cells[pair.row] == cells[pair.random];
      });
    });
    const double run_count = runs.rate * static_cast<double>(schema_.rows);
    return static_cast<double>(alike) * std::min(run_count, kManyRuns) <=
           kRunsAlikeMax * static_cast<double>(pairs_.size());
  }

  /// A sign test of whether the labels within the runs of `column` are closer than random ones.
  [[nodiscard]] bool has_similar_labels(std::size_t column, std::size_t target) const {
    const table::Cells& runs = sample_.columns[column].cells;
    const table::Cells& labels = sample_.columns[target].cells;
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
