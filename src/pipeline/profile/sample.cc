#include "pipeline/profile/sample.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <map>
#include <set>

#include "model/formats/shard_blob.h"
#include "model/signature.h"
#include "table/profile/column_roles.h"
#include "table/profile/column_typing.h"
#include "table/profile/row_order.h"

namespace gradmill::pipeline {
namespace {

/// Returns the notation of a date or a quantity: its text with a mark for each number, which for
/// the first two says whether it could be a month. Other strings have the empty notation.
std::string notation_of(std::string_view text) {
  constexpr std::size_t kBytesMax = 40;
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  std::string notation;
  std::size_t numbers = 0;
  for (std::size_t at = 0; at < text.size() && text.size() <= kBytesMax;) {
    if (!is_digit(text[at])) {
      notation += text[at++];
      continue;
    }
    int value = 0;
    for (; at < text.size() && is_digit(text[at]); ++at) {
      value = std::min(100, 10 * value + (text[at] - '0'));
    }
    notation += ++numbers <= 2 && value > 12 ? '9' : '0';
  }
  return numbers > 0 ? notation : "";
}

/// Adds witnesses to the drawn rows of a table. Those of a whole table are among those of its
/// parts.
class WitnessSearch {
 public:
  explicit WitnessSearch(Selection& selection)
      : selection_(selection), order_(model::rows_from(0, selection.size())) {
    std::stable_partition(order_.begin(), order_.end(), [&](std::uint32_t row) {
      return selection[row] == Sampled::kDrawn;
    });
  }

  void search(const table::Table& rows, const table::SchemaOptions& options) {
    const std::size_t examples = std::clamp<std::size_t>(256 / rows.columns.size(), 2, 16);
    for (const table::Column& column : rows.columns) {
      add_kinds(column.cells, examples);
      add_notations(column, 2 * examples);
    }
    const table::Schema special = special_columns(rows, options);
    for (const std::size_t target : special.targets) {
      add_extremes(as_numbers(rows.columns[target]));
      if (options.task != table::Task::kRegression) {
        add_classes(rows.columns[target], options.task.has_value());
      }
    }
    if (special.weight) {
      add_extremes(as_numbers(rows.columns[*special.weight]));
    }
  }

 private:
  void add(std::uint32_t row) {
    selection_[row] = selection_[row] == Sampled::kNo ? Sampled::kWitness : selection_[row];
  }

  /// Finds the first distinct missing values, strings, integers and fractions.
  void add_kinds(const table::Cells& cells, std::size_t examples) {
    std::array<std::vector<table::Cell>, 4> seen;
    for (const std::uint32_t row : order_) {
      const table::Cell cell = cells[row];
      std::vector<table::Cell>& of_kind = seen[cell.is_missing()                ? 0
                                               : cell.is_text()                 ? 1
                                               : is_whole_number(cell.number()) ? 2
                                                                                : 3];
      if (of_kind.size() < examples && !std::ranges::contains(of_kind, cell)) {
        of_kind.push_back(cell);
        add(row);
      }
    }
  }

  /// Finds the first strings with distinct notations, such as the date that settles the day's
  /// place.
  void add_notations(const table::Column& column, std::size_t examples) {
    std::vector<bool> is_checked(column.texts.size());
    std::set<std::string> seen;
    for (std::size_t n = 0; n < order_.size() && !is_checked.empty() && seen.size() < examples;
         ++n) {
      if (const table::Cell cell = column.cells[order_[n]];
          cell.is_text() && !is_checked[cell.text()]) {
        is_checked[cell.text()] = true;
        if (seen.insert(notation_of(column.texts[cell.text()])).second) {
          add(order_[n]);
        }
      }
    }
  }

  /// Finds the numbers that table::find_outlier() compares.
  void add_extremes(const table::Cells& cells) {
    constexpr std::size_t kExtremes = 4;
    for (const double sign : {1, -1}) {
      std::map<double, std::uint32_t> largest;
      for (const std::uint32_t row : order_) {
        const table::Cell cell = cells[row];
        if (cell.is_number() &&
            (largest.size() < kExtremes || sign * cell.number() > largest.begin()->first) &&
            largest.try_emplace(sign * cell.number(), row).second && largest.size() > kExtremes) {
          largest.erase(largest.begin());
        }
      }
      for (const auto& [number, row] : largest) {
        add(row);
      }
    }
  }

  /// Finds each value in each spelling, unless there are too many for classes.
  void add_classes(const table::Column& column, bool has_classes) {
    constexpr std::size_t kNumericClassesMax = 2000;
    std::map<std::array<std::uint64_t, 2>, std::uint32_t> first_rows;
    std::size_t numbers = 0;
    for (const std::uint32_t row : order_) {
      const table::Cell cell = column.cells[row];
      const bool is_new =
          first_rows
              .try_emplace({std::bit_cast<std::uint64_t>(cell),
                            std::bit_cast<std::uint64_t>(column.spellings.style(row, cell))},
                           row)
              .second;
      numbers += is_new && cell.is_number() && !has_classes ? 1U : 0U;
      if (numbers > kNumericClassesMax || first_rows.size() > formats::kClassesMax) {
        return;
      }
    }
    for (const auto& [value, row] : first_rows) {
      add(row);
    }
  }

  Selection& selection_;
  model::Rows order_;  // The drawn rows come first, because they need not be added.
};

}  // namespace

Sample take_sample(const table::Table& all,
                   Selection selection,
                   const table::RowOrigins& origins,
                   std::span<const std::uint64_t> positions,
                   const table::SchemaOptions& options) {
  WitnessSearch(selection).search(all, options);
  Sample sample = {{}, {}, {{}, origins.paths, origins.unit}, {}};
  model::Rows rows;
  for (std::uint32_t row = 0; row < selection.size(); ++row) {
    if (selection[row] != Sampled::kNo) {
      rows.push_back(row);
      sample.selection.push_back(selection[row]);
      sample.origins.rows.push_back(origins.rows[row]);
      sample.positions.push_back(positions.empty() ? row : positions[row]);
    }
  }
  sample.rows = table::select_rows(all, rows);
  return sample;
}

table::Schema special_columns(const table::Table& rows, const table::SchemaOptions& options) {
  table::Schema schema;
  try {
    table::find_targets(rows, options, schema);
    if (!options.weight.empty()) {
      schema.weight = table::find_column(rows, options.weight, "sample_weight");
    }
  } catch (const Error&) {  // Planning reports it.
  }
  return schema;
}

table::Cells as_numbers(table::Column column) {
  Diagnostics unused;
  if (column.texts.size() > 0) {
    if (const auto symbol = table::find_unit(column, table::count_values(column), unused)) {
      table::parse_quantities(column, {*symbol});
    }
  }
  return std::move(column.cells);
}

bool is_whole_number(double number) {
  return std::abs(number) >= table::kExactIntegerLimit ||
         number == static_cast<double>(static_cast<std::int64_t>(number));
}

}  // namespace gradmill::pipeline
