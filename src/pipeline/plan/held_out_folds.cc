#include "pipeline/plan/held_out_folds.h"

#include <algorithm>
#include <cmath>
#include <tuple>

#include "pipeline/plan/folds.h"

namespace gradmill::pipeline {
namespace {

/// What a member misses if it holds out a fold.
struct FoldContent {
  std::size_t rows = 0;
  std::size_t classes = 0;  ///< Those that have most of their rows in this fold.
  bool is_recent = false;   ///< Whether it ends later than half of the folds.
};

void count_concentrated_classes(const Planning& planning,
                                std::span<const std::uint8_t> blocks,
                                std::span<FoldContent> folds) {
  const std::vector<std::uint16_t> labels =
      planning.signature.ground_truth(planning.sample(), planning.rows).labels;
  std::vector<std::size_t> totals(planning.signature.labels.size() + 1);
  std::vector<std::size_t> counts(totals.size() * folds.size());
  for (std::size_t n = 0; n < labels.size(); ++n) {
    ++totals[labels[n]];
    ++counts[labels[n] * folds.size() + blocks[n] % folds.size()];
  }
  for (std::size_t n = 0; n < counts.size(); ++n) {
    folds[n % folds.size()].classes += 2 * counts[n] > totals[n / folds.size()] ? 1U : 0U;
  }
}

void mark_recent_folds(std::span<const double> times,
                       std::span<const std::uint8_t> blocks,
                       std::span<FoldContent> folds) {
  std::vector<double> ends(folds.size(), -HUGE_VAL);
  for (std::size_t n = 0; n < times.size(); ++n) {
    double& end = ends[blocks[n] % folds.size()];
    end = std::max(end, times[n]);
  }
  for (std::size_t n = 0; n < folds.size(); ++n) {
    const auto earlier = std::ranges::count_if(ends, [&](double end) { return end < ends[n]; });
    folds[n].is_recent = 2 * earlier >= std::ssize(folds);
  }
}

/// Ranks a fold of a table with `rows` rows; the lowest is held out. Ordinary folds tie.
auto cost_of_holding_out(const FoldContent& fold, std::size_t rows) {
  const std::size_t rows_min = rows / 100;  // Fewer cannot validate a model.
  const std::size_t rows_max = rows / 12;
  return std::tuple(2 * fold.rows > rows,
                    rows_min - std::min(fold.rows, rows_min),
                    fold.is_recent,
                    std::max(fold.rows, rows_max),
                    fold.classes);
}

}  // namespace

std::vector<std::uint8_t> choose_held_out_folds(const Planning& planning,
                                                std::span<const std::uint8_t> blocks,
                                                ml::Portfolio& portfolio) {
  std::uint32_t& members = portfolio.members_max;
  std::vector<FoldContent> folds(portfolio.folds());
  if (members == 0 || members >= folds.size()) {
    return {};
  }
  for (const std::uint8_t block : blocks) {
    ++folds[block % folds.size()].rows;
  }
  const table::Schema& schema = planning.schema;
  if (!planning.signature.labels.empty()) {
    count_concentrated_classes(planning, blocks, folds);
  }
  if (schema.time) {
    const std::vector<double> times = read_row_times(planning.sample().columns[*schema.time],
                                                     schema.columns[*schema.time].date_format,
                                                     planning.rows);
    mark_recent_folds(times, blocks, folds);
  }
  std::vector<std::uint32_t> order = model::rows_from(0, folds.size());
  if (schema.group) {
    std::ranges::reverse(order);  // The first folds have the largest groups.
  }
  std::ranges::stable_sort(order, {}, [&](std::uint32_t fold) {
    return cost_of_holding_out(folds[fold], blocks.size());
  });
  if (const FoldContent& first = folds[order.front()];
      8 * first.rows > blocks.size() || first.classes > 0) {
    members = std::max(members, 2U);
  }
  std::vector<std::uint8_t> numbers(std::ranges::is_sorted(order) ? 0 : folds.size());
  for (std::size_t n = 0; n < numbers.size(); ++n) {
    numbers[order[n]] = static_cast<std::uint8_t>(n);
  }
  return numbers;
}

std::uint8_t renumber_fold(std::uint8_t block, std::span<const std::uint8_t> numbers) {
  if (numbers.empty()) {
    return block;
  }
  const std::size_t fold = block % numbers.size();
  return static_cast<std::uint8_t>(block - fold + numbers[fold]);
}

}  // namespace gradmill::pipeline
