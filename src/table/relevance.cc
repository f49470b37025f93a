#include "table/relevance.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <utility>

namespace gradmill::table {
namespace {

/// Chooses the number of bins so that each has enough rows for the chi-squared test.
std::size_t quantile_count(std::size_t rows) { return std::clamp<std::size_t>(rows / 100, 3, 6); }

/// Assigns sorted cells to consecutive zero-based groups. A group ends once it has `min_size`
/// cells, but equal cells are never split.
std::vector<std::uint32_t> groups_of(std::span<const Cell> cells, std::size_t min_size) {
  std::vector<std::uint32_t> groups(cells.size());
  for (std::size_t n = 1, first = 0; n < cells.size(); ++n) {
    const bool begins = cells[n] != cells[n - 1] && n - first >= min_size;
    first = begins ? n : first;
    groups[n] = groups[n - 1] + (begins ? 1 : 0);
  }
  return groups;
}

/// Returns the chi-squared statistic and degrees of freedom of the row-major contingency table
/// `counts`, whose shape is [bins, labels].
std::pair<double, double> chi_squared(std::span<const double> counts, std::size_t labels) {
  std::vector<double> bin_totals(counts.size() / labels);
  std::vector<double> label_totals(labels);
  double all = 0;
  for (std::size_t n = 0; n < counts.size(); ++n) {
    bin_totals[n / labels] += counts[n];
    label_totals[n % labels] += counts[n];
    all += counts[n];
  }
  double sum = 0;
  for (std::size_t n = 0; n < counts.size(); ++n) {
    const double expected = bin_totals[n / labels] * label_totals[n % labels] / all;
    sum += expected > 0 ? (counts[n] - expected) * (counts[n] - expected) / expected : 0;
  }
  const auto filled =
      std::count_if(bin_totals.begin(), bin_totals.end(), [](double rows) { return rows > 0; });
  return {sum, static_cast<double>(filled - 1) * static_cast<double>(labels - 1)};
}

}  // namespace

LabelGroups label_groups(const Table& table,
                         const Schema& schema,
                         std::span<const std::uint32_t> rows) {
  std::vector<Cell> labels;
  for (const std::uint32_t row : rows) {
    labels.push_back(table.columns[schema.targets.front()].cells[row]);
  }
  return {rows, groups_of(labels, schema.task == Task::kClassification ? 1 : 1 + rows.size() / 3)};
}

double relevance_score(const Column& column, const LabelGroups& labels) {
  const std::size_t width = labels.group_of_row.back() + std::size_t{1};
  const std::size_t quantiles = quantile_count(labels.rows.size());
  std::vector<double> counts((quantiles + 1) * width);
  std::vector<std::pair<double, std::uint32_t>> numbers;
  for (std::size_t n = 0; n < labels.rows.size(); ++n) {
    if (const Cell cell = column.cells[labels.rows[n]]; cell.is_number()) {
      numbers.emplace_back(cell.number() + 0.0, labels.group_of_row[n]);  // -0 becomes 0.
    } else {
      ++counts[quantiles * width + labels.group_of_row[n]];
    }
  }
  std::sort(numbers.begin(), numbers.end());
  std::vector<Cell> ascending;
  ascending.reserve(numbers.size());
  for (const auto& [number, label] : numbers) {
    ascending.push_back(Cell::of_number(number));
  }
  const std::vector<std::uint32_t> groups = groups_of(ascending, 1 + numbers.size() / quantiles);
  for (std::size_t n = 0; n < numbers.size(); ++n) {
    ++counts[groups[n] * width + numbers[n].second];
  }
  const auto [sum, degrees_of_freedom] = chi_squared(counts, width);
  return degrees_of_freedom > 0 ? (sum - degrees_of_freedom) / std::sqrt(2 * degrees_of_freedom)
                                : 0;
}

}  // namespace gradmill::table
