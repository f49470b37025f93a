#include "table/suspicions.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <string>
#include <unordered_map>

#include "base/error.h"
#include "base/plain_text.h"
#include "base/secret_hash.h"
#include "formats/text.h"

namespace gradmill::table {
namespace {

constexpr std::uint64_t kFewOfAClass = 5;

void look_at_classes(const Column& label, const ValueCounts& counts, Schema& schema) {
  const std::uint64_t rows = schema.rows - counts.gaps;
  if (schema.classes.size() <= 1) {
    schema.warnings.push_back(
        schema.classes.empty() ? "no row has a label; is it in another column? --label NAME says so"
                               : "all " + std::to_string(rows) + " rows have the label " +
                                     formats::in_quotes(schema.classes.front().value) +
                                     "; is the label in another column? --label NAME says so");
    return;
  }
  if (2 * schema.classes.size() > rows) {
    schema.warnings.push_back(
        "the label " + formats::in_quotes(label.name) + " has " +
        std::to_string(schema.classes.size()) + " values in " + std::to_string(rows) +
        " rows, too many to learn; is it another column? --label NAME says so");
    return;
  }
  std::uint64_t rare = 0;
  const ValueRows* first = nullptr;
  for (const ValueRows& one : schema.classes) {
    if (one.rows < kFewOfAClass) {
      first = first == nullptr ? &one : first;
      ++rare;
    }
  }
  if (rare > 0) {
    schema.warnings.push_back(
        "classes with fewer than " + std::to_string(kFewOfAClass) +
        " rows: " + std::to_string(rare) + ", as " + formats::in_quotes(first->value) + " with " +
        std::to_string(first->rows) +
        "; hardly a model will ever name them: add rows, or merge them with others");
  }
}

/// Whether each value of the column stands beside one label alone, and too often for chance.
bool tells_label(const Column& column, const ValueOutline& outline, const Column& label) {
  constexpr std::uint64_t kRowsOfAValue = 5;
  const std::size_t rows = column.cells.size();
  std::size_t labelled = 0;
  if (outline.values < 2 || outline.values * kRowsOfAValue > rows) {
    return false;
  }
  std::unordered_map<std::uint64_t, Cell, SecretHash> labels;
  for (std::size_t row = 0; row < rows; ++row) {
    if (label.cells[row].is_gap()) {
      continue;
    }
    ++labelled;
    const auto [known, is_new] =
        labels.try_emplace(std::bit_cast<std::uint64_t>(column.cells[row]), label.cells[row]);
    if (!is_new && known->second != label.cells[row]) {
      return false;
    }
  }
  return labels.size() * kRowsOfAValue <= labelled;
}

/// Whether the classes are ranges of the column, as "passed" is of a score.
bool separates_classes(const Column& column, const Column& label, const Schema& schema) {
  constexpr std::size_t kClassesMost = 20;
  constexpr std::uint64_t kRowsOfARange = 20;
  struct Range {
    Cell label;
    double least = 0;
    double largest = 0;
    std::uint64_t rows = 0;
  };
  if (schema.classes.size() > kClassesMost) {
    return false;
  }
  std::vector<Range> ranges;
  for (std::size_t row = 0; row < column.cells.size(); ++row) {
    const Cell kind = label.cells[row];
    if (kind.is_gap() || !column.cells[row].is_number()) {
      continue;
    }
    const double x = column.cells[row].number();
    const auto known = std::find_if(
        ranges.begin(), ranges.end(), [&](const Range& one) { return one.label == kind; });
    Range& range = known == ranges.end() ? ranges.emplace_back(Range{kind, x, x}) : *known;
    range = {kind, std::min(range.least, x), std::max(range.largest, x), range.rows + 1};
    for (const Range& other : ranges) {
      if (other.label != kind && other.least <= range.largest && range.least <= other.largest) {
        return false;
      }
    }
  }
  return std::count_if(ranges.begin(), ranges.end(), [](const Range& one) {
           return one.rows >= kRowsOfARange;
         }) > 1;
}

/// Whether two columns of numbers are one, but for scale and offset.
bool is_same_amount(const Column& column, const Column& target) {
  constexpr double kAlmostOne = 1 - 1e-9;
  double rows = 0;
  double mean_x = 0;
  double mean_y = 0;
  double xx = 0;
  double yy = 0;
  double xy = 0;
  for (std::size_t row = 0; row < column.cells.size(); ++row) {  // Welford, 1962.
    const Cell cell = column.cells[row];
    const Cell truth = target.cells[row];
    if (!cell.is_number() || !truth.is_number()) {
      continue;
    }
    ++rows;
    const double x = cell.number() - mean_x;
    const double y = truth.number() - mean_y;
    mean_x += x / rows;
    mean_y += y / rows;
    xx += x * (cell.number() - mean_x);
    yy += y * (truth.number() - mean_y);
    xy += x * (truth.number() - mean_y);
  }
  constexpr double kFewest = 3;
  return rows > kFewest && xy * xy > kAlmostOne * xx * yy && xx > 0 && yy > 0;
}

/// Whether numbers may be those of rows, of which some have been taken out.
bool may_count_rows(const ValueOutline& outline, std::uint64_t rows) {
  constexpr std::uint64_t kFewest = 50;
  if (rows < kFewest || outline.numbers != rows || !outline.has_whole_numbers) {
    return false;
  }
  const double span = outline.last.number() - outline.first.number();
  return span >= static_cast<double>(rows) && span < 3 * static_cast<double>(rows);
}

void look_for_strays(const ValueOutline& outline, const ColumnSummary& summary, Schema& schema) {
  if (summary.gaps > outline.gaps) {
    schema.warnings.push_back(
        "column " + formats::in_quotes(summary.name) +
        (summary.type == ColumnType::kDate ? " has other values among its dates, as "
                                           : " has words among its numbers, as ") +
        formats::in_quotes(summary.stray) + ", in " + std::to_string(summary.gaps - outline.gaps) +
        " of its rows; they count as gaps, unless --as " + as_argument(summary.name) + "=category");
  }
}

void look_at_numbers(const Column& column, const ValueOutline& outline, Schema& schema) {
  constexpr std::uint64_t kFewKeys = 20;
  const std::string what = "column " + formats::in_quotes(column.name);
  if (may_count_rows(outline, schema.rows) ||
      (is_identifier_name(column.name) && outline.numbers > kFewKeys &&
       outline.has_whole_numbers)) {
    schema.warnings.push_back(what +
                              " looks like an identifier, and is learnt as an amount; --ignore " +
                              as_argument(column.name) + " leaves it out");
  }
}

/// One amount so far from all others that its squared error is all that counts, as a row of totals.
void look_for_outlier(const Column& label, const ValueCounts& counts, Schema& schema) {
  constexpr std::uint64_t kFewest = 20;  // Among fewer amounts, one may be the sum by chance.
  constexpr double kFar = 10;            // Times the span of the others.
  if (counts.numbers == 0) {
    return;
  }
  const auto number = [&](std::size_t n) { return counts.values[n].value.number(); };
  const std::size_t last = counts.numbers - 1;
  double others = 0;
  for (std::size_t n = 0; n < last; ++n) {
    others += number(n) * static_cast<double>(counts.values[n].rows);
  }
  // Spreadsheets add up what they show rounded. In a series that doubles, the last is the sum, too,
  // but not far off.
  if (counts.numbers >= kFewest && counts.values[last].rows == 1 &&
      number(last) > 3 * number(last - 1) &&
      std::abs(others - number(last)) < 1e-4 * number(last)) {
    schema.total = counts.values[last].value;
    schema.warnings.push_back("the label " + formats::in_quotes(label.name) + " has " +
                              label.in_words(schema.total) +
                              ", the total of its other values; that row is left out");
  } else if (const Cell far = far_number(counts, kFar); !far.is_gap()) {
    schema.warnings.push_back(
        "the label " + formats::in_quotes(label.name) + " has " + label.in_words(far) +
        ", far from all its other values; if that is a total or stands for a gap, take it out");
  }
}

void look_at_amounts(const ColumnSummary& label, Schema& schema) {
  if (label.values <= 1 || label.type == ColumnType::kIdentifier) {
    schema.warnings.push_back(
        "the label " + formats::in_quotes(label.name) +
        (label.values <= 1 ? " is the same in all rows" : " counts the rows") +
        "; is it another column? --label NAME says so");
  }
}

}  // namespace

void check_categories(const Schema& schema) {
  constexpr std::uint64_t kTooMany = 100'000;
  if (schema.classes.size() >= kTooMany) {
    throw invalid_input("the label " +
                        formats::in_quotes(schema.columns[schema.targets.front()].name) + " has " +
                        std::to_string(schema.classes.size()) +
                        " classes, too many to learn; is it another column? --label NAME says so");
  }
  for (const ColumnSummary& column : schema.columns) {
    if (column.is_used && column.type == ColumnType::kCategory && column.values >= kTooMany) {
      throw invalid_input("column " + formats::in_quotes(column.name) + " has " +
                          std::to_string(column.values) +
                          " categories, too many to learn from; --ignore " +
                          as_argument(column.name) + " leaves it out");
    }
  }
}

void add_suspicions(const Table& table,
                    std::span<const ValueOutline> outlines,
                    const ValueCounts& label_counts,
                    Schema& schema) {
  const std::size_t target = schema.targets.front();
  const Column& label = table.columns[target];
  const bool has_classes = schema.task == Task::kClassification;
  if (has_classes) {
    look_at_classes(label, label_counts, schema);
  } else {
    look_at_amounts(schema.columns[target], schema);
    look_for_outlier(label, label_counts, schema);
  }
  std::uint64_t unlabelled = 0;
  for (std::size_t row = 0; row < schema.rows; ++row) {
    const auto is_gap = [&](std::size_t n) {
      const Cell cell = table.columns[n].cells[row];
      return has_classes ? cell.is_gap() : !cell.is_number();
    };
    unlabelled += std::any_of(schema.targets.begin(), schema.targets.end(), is_gap) ? 1 : 0;
  }
  if (unlabelled > 0) {
    schema.warnings.push_back(
        (has_classes ? "rows without a label: " : "rows without a label that is a number: ") +
        std::to_string(unlabelled) + " of " + std::to_string(schema.rows) + "; they are left out");
  }
  if (has_classes && schema.classes.size() < 2) {
    return;
  }
  for (std::size_t n = 0; n < table.columns.size(); ++n) {
    const Column& column = table.columns[n];
    const bool is_target = std::count(schema.targets.begin(), schema.targets.end(), n) > 0;
    if (is_target || !schema.columns[n].is_used) {
      continue;
    }
    look_for_strays(outlines[n], schema.columns[n], schema);
    if (schema.columns[n].type == ColumnType::kNumber) {
      look_at_numbers(column, outlines[n], schema);
    }
    if (has_classes
            ? tells_label(column, outlines[n], label) || separates_classes(column, label, schema)
            : is_same_amount(column, label)) {
      schema.warnings.push_back("column " + formats::in_quotes(column.name) +
                                " gives the label away; if it is not known beforehand, leave it "
                                "out: --ignore " +
                                as_argument(column.name));
    }
  }
}

void add_far_features(const Table& table, std::span<const ValueOutline> outlines, Schema& schema) {
  for (std::size_t n = 0; n < table.columns.size(); ++n) {
    const Column& column = table.columns[n];
    const Cell far = outlines[n].far;
    if (!far.is_gap() && schema.is_feature(n) && schema.columns[n].type == ColumnType::kNumber) {
      schema.warnings.push_back(
          "column " + formats::in_quotes(column.name) + " has " + column.in_words(far) +
          " in row " +
          std::to_string(std::find(column.cells.begin(), column.cells.end(), far).row() + 1) +
          ", far from all its other values; if that stands for a gap, leave the cell empty");
      return;
    }
  }
}

}  // namespace gradmill::table
