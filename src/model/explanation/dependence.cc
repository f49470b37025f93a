#include "model/explanation/dependence.h"

#include <algorithm>
#include <functional>
#include <map>
#include <ranges>
#include <vector>

#include "base/formats/text.h"
#include "ml/threads/parallel.h"
#include "model/explanation/row_mixer.h"
#include "model/explanation/sampling.h"
#include "table/profile/distribution.h"

namespace gradmill::model {
namespace {

/// Returns how a column is encoded: as a number or date, or, if the result is null, as a category.
const table::NumericInput* numeric_input(const Signature& signature, const std::string& name) {
  require_input(signature.used_columns().contains(name),
                "the model does not use a column " + formats::in_quotes(name) +
                    "; choose one that its feature importance lists");
  const std::vector<table::EncodedColumn>& columns = signature.encoder.columns();
  const auto found = std::ranges::find(columns, name, &table::EncodedColumn::name);
  require_input(found != columns.end() && !std::holds_alternative<table::NgramInput>(found->input),
                formats::in_quotes(name) + " is free text; choose a number, date or category");
  return std::get_if<table::NumericInput>(&found->input);
}

/// Returns a row for each value of the grid; see DependenceResult::values.
Rows numeric_grid(const table::Column& column,
                  const std::string& date_format,
                  const Rows& rows,
                  std::size_t points) {
  using Value = std::pair<double, std::uint32_t>;
  std::vector<Value> sorted;
  for (const std::uint32_t row : rows) {
    if (const std::optional<double> number = table::number_at(column, row, date_format)) {
      sorted.emplace_back(*number, row);
    }
  }
  std::ranges::sort(sorted);
  const auto distinct = [](std::vector<Value> values) {
    values.erase(std::ranges::unique(values, {}, &Value::first).begin(), values.end());
    return values;
  };
  std::vector<Value> grid = distinct(sorted);
  if (grid.size() > points) {
    const auto percentiles = [&](const std::vector<Value>& of) {
      std::vector<Value> chosen;
      chosen.reserve(points);
      for (std::size_t n = 0; n < points; ++n) {
        chosen.push_back(of[(of.size() - 1) * (18 * n + points - 1) / (20 * (points - 1))]);
      }
      return distinct(std::move(chosen));
    };
    // If one value fills nearly all rows, the percentiles of the distinct values show more.
    grid = percentiles(percentiles(sorted).size() > 1 ? sorted : grid);
  }
  return grid | std::views::values | std::ranges::to<Rows>();
}

/// Likewise for categories.
Rows category_grid(const table::Column& column, const Rows& rows, std::size_t points) {
  struct Category {
    std::uint32_t first_row = 0;
    std::size_t rows = 0;
  };
  std::map<std::string, Category> by_name;
  for (const std::uint32_t row : rows) {
    if (const table::Cell cell = column.cells[row]; !cell.is_missing()) {
      ++by_name.try_emplace(column.format_cell(cell), row).first->second.rows;
    }
  }
  std::vector categories = by_name | std::views::values | std::ranges::to<std::vector>();
  std::ranges::stable_sort(categories, std::greater(), &Category::rows);
  return categories | std::views::take(points) | std::views::transform(&Category::first_row) |
         std::ranges::to<Rows>();
}

}  // namespace

DependenceResult partial_dependence(const Model& model,
                                    const table::Table& table,
                                    const Rows& incomplete,
                                    const std::string& column,
                                    const DependenceOptions& options,
                                    const PredictOptions& run) {
  require_input(options.points >= 2 && options.sample_rows >= 2,
                "the number of points and the sample size must be at least 2");
  const table::NumericInput* const input = numeric_input(model.signature(), column);
  const RowMixer mixer(model, table, run.stop);
  const auto found = std::ranges::find(mixer.columns(), column, &table::Column::name);
  require_input(found != mixer.columns().end(),
                "the data has no column " + formats::in_quotes(column));
  const table::Column& varied = **found;
  const Rows usable = rows_except(rows_from(0, table.rows()), incomplete);
  const std::string date_format =
      input != nullptr && !table.has_dates_as_seconds ? input->date_format : "";
  const Rows grid = input != nullptr ? numeric_grid(varied, date_format, usable, options.points)
                                     : category_grid(varied, usable, options.points);
  require_input(!grid.empty(),
                "column " + formats::in_quotes(column) + " has no values in the data");

  ml::SplitMix64 random(options.seed);
  const Rows sample = random_sample(usable, options.sample_rows, random);
  DependenceResult result = {.column = column,
                             .type = input == nullptr             ? "category"
                                     : input->date_format.empty() ? "number"
                                                                  : "date",
                             .rows = sample.size()};
  result.means.resize(grid.size());
  ml::coarse_parallel_for(grid.size(), run.threads, [&](std::size_t point, int /*worker*/) {
    result.means[point] = mixer.mean_outputs(sample.size(), [&](std::size_t n, std::size_t k) {
      return mixer.columns()[k] == &varied ? grid[point] : sample[n];
    });
  });
  for (const std::uint32_t row : grid) {
    result.values.push_back(varied.format_cell(varied.cells[row]));
    if (input != nullptr) {
      result.numbers.push_back(table::number_at(varied, row, date_format).value());
    }
  }
  return result;
}

}  // namespace gradmill::model
