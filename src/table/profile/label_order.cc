#include "table/profile/label_order.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <map>
#include <ranges>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "table/profile/row_order.h"

namespace gradmill::table {
namespace {

/// The sampled rows of each label value, in the order of the values. No list is empty.
using RowsByLabel = std::vector<std::vector<std::uint32_t>>;

/// Estimates of the squared difference between a feature's means for two label values.
struct MeanDifferences {
  double adjacent = 0;
  double overall = 0;
};

std::vector<std::size_t> order_test_columns(const Schema& schema) {
  constexpr std::size_t kColumnsMax = 64;
  std::vector<std::size_t> usable;
  for (std::size_t n = 0; n < schema.columns.size(); ++n) {
    // Dates and record numbers are left out, because classes are often recorded in the order of
    // their codes.
    const ColumnType type = schema.columns[n].type;
    const ColumnSummary& column = schema.columns[n];
    const bool numbers_records =
        type == ColumnType::kNumber &&
        (is_identifier_name(column.name) ||
         (column.values == schema.rows &&
          (column.minimum + column.maximum).find('.') == std::string::npos));
    if (schema.is_input(n) && !numbers_records &&
        (type == ColumnType::kNumber || type == ColumnType::kCategory)) {
      usable.push_back(n);
    }
  }
  std::vector<std::size_t> chosen(std::min(usable.size(), kColumnsMax));
  for (std::size_t n = 0; n < chosen.size(); ++n) {
    chosen[n] = usable[n * usable.size() / chosen.size()];
  }
  return chosen;
}

RowsByLabel sample_by_label(const Table& table,
                            const Column& label,
                            const std::vector<std::size_t>& columns) {
  constexpr std::size_t kRows = 10'000;
  std::vector<std::string> names = {label.name};
  for (const std::size_t n : columns) {
    names.push_back(table.columns[n].name);
  }
  const std::vector<std::uint64_t> hashes = row_hashes(table, names);
  const std::uint64_t limit = UINT64_MAX / (1 + hashes.size() / kRows);
  std::map<double, std::vector<std::uint32_t>> by_value;
  for (std::uint32_t row = 0; row < hashes.size(); ++row) {
    if (hashes[row] <= limit && label.cells[row].is_number()) {
      by_value[label.cells[row].number()].push_back(row);
    }
  }
  RowsByLabel sample;
  for (auto& [value, rows] : by_value) {
    std::ranges::sort(rows, {}, [&](std::uint32_t row) { return hashes[row]; });
    sample.push_back(std::move(rows));
  }
  return sample;
}

/// Returns bounded scores for the sampled rows, [scores, rows]. A number gives its centred rank and
/// that rank's magnitude, which reveals U-shaped effects. A category gives indicators of buckets.
std::vector<std::vector<double>> feature_scores(const Column& column,
                                                ColumnType type,
                                                const RowsByLabel& sample) {
  constexpr std::size_t kBuckets = 16;
  std::vector<Cell> cells;
  std::vector<double> sorted;
  for (const std::vector<std::uint32_t>& rows : sample) {
    for (const std::uint32_t row : rows) {
      if (cells.emplace_back(column.cells[row]).is_number()) {
        sorted.push_back(cells.back().number());
      }
    }
  }
  std::sort(sorted.begin(), sorted.end());
  std::vector scores(type == ColumnType::kNumber ? 2 : kBuckets, std::vector<double>(cells.size()));
  std::map<std::uint64_t, std::size_t> categories;
  for (std::size_t n = 0; n < cells.size(); ++n) {
    if (type != ColumnType::kNumber) {
      const auto entry =
          categories.try_emplace(std::bit_cast<std::uint64_t>(cells[n]), categories.size()).first;
      scores[entry->second % kBuckets][n] = 0.5;  // The total variance is similar to a rank's.
    } else if (cells[n].is_number()) {
      const auto [first, last] = std::equal_range(sorted.begin(), sorted.end(), cells[n].number());
      scores[0][n] = static_cast<double>((first - sorted.begin()) - (sorted.end() - last)) /
                     static_cast<double>(sorted.size());
      scores[1][n] = std::abs(scores[0][n]);
    }
  }
  return scores;
}

/// Returns zeros unless an F test finds that the score's mean depends on the label.
MeanDifferences mean_differences(const std::vector<double>& scores, const RowsByLabel& sample) {
  constexpr double kDeviationsMin = 4;
  constexpr std::size_t kLagsMax = 32;
  std::vector<double> counts;
  std::vector<double> means;
  double total = 0;
  double within = 0;
  double between = 0;
  auto score = scores.begin();
  for (const std::vector<std::uint32_t>& rows : sample) {
    double sum = 0;
    for (std::size_t n = 0; n < rows.size(); ++n, ++score) {
      sum += *score;
      within += *score * *score;
    }
    means.push_back(sum / counts.emplace_back(static_cast<double>(rows.size())));
    total += sum;
    between += sum * means.back();
  }
  const auto rows = static_cast<double>(scores.size());
  const auto values = static_cast<double>(sample.size());
  if (values < 2 || rows <= values) {
    return {};
  }
  const double noise = std::max(1e-9, (within - between) / (rows - values));
  const double f = (between - total * total / rows) / (values - 1) / noise;
  if (f - 1 <= kDeviationsMin * std::sqrt(2 / (values - 1) + 2 / (rows - values))) {
    return {};
  }
  // Averages over the pairs at a lag of 1, 1 + step and so on, weighted by their precision.
  const auto mean_square = [&](std::size_t step) {
    double squares = 0;
    double precisions = 0;
    for (std::size_t a = 0; a < means.size(); ++a) {
      for (std::size_t b = a + 1; b < means.size(); b += step) {
        const double precision = counts[a] * counts[b] / (counts[a] + counts[b]);
        squares += precision * (means[a] - means[b]) * (means[a] - means[b]) - noise;
        precisions += precision;
      }
    }
    return squares / precisions;
  };
  return {mean_square(means.size()), mean_square(1 + means.size() / kLagsMax)};
}

/// Returns whether nearly all of a label's integers have one length of at least four digits, and
/// are not rounded like prices.
bool has_form_of_codes(const ValueCounts& label) {
  std::map<std::size_t, std::uint64_t> by_length;
  std::set<char> last_digits;
  for (const ValueCount& entry : std::span(label.values).first(label.numbers)) {
    const std::string digits = fmt::format("{:.0f}", entry.value.number());
    by_length[digits.size()] += entry.value.number() >= 1000 ? 1U : 0U;
    last_digits.insert(digits.back());
  }
  return last_digits.size() >= 4 &&
         10 * std::ranges::max(by_length | std::views::values) >= 8 * label.numbers;
}

}  // namespace

bool is_numbered(const ValueCounts& label) {
  const double first = label.values.front().value.number();
  return (first == 0 || first == 1) &&
         label.values[label.numbers - 1].value.number() < 1.25 * static_cast<double>(label.numbers);
}

bool is_ambiguous_label(const ValueCounts& label) {
  constexpr std::uint64_t kValuesMin = 6;
  constexpr std::uint64_t kNumberedClassesMax = 10;
  constexpr std::uint64_t kValuesMax = 1000;
  if (label.numbers < kValuesMin || label.numbers > kValuesMax || !has_only_integers(label) ||
      (label.numbers < label.values.size() && !has_measurements(label))) {
    return false;
  }
  std::uint64_t rows = 0;
  for (const ValueCount& entry : label.values) {
    rows += entry.rows;
  }
  const double range =
      label.values[label.numbers - 1].value.number() - label.values.front().value.number();
  return rows >= 2 * label.numbers &&
         (label.numbers > kNumberedClassesMax || range > 2 * static_cast<double>(label.numbers)) &&
         (label.numbers <= kPresumedClassesMax || range < static_cast<double>(label.numbers) ||
          has_form_of_codes(label));
}

LabelOrder test_label_order(const Table& table, const Schema& schema) {
  // The ratio is near 0 for a quantity, and near 1 for arbitrary codes. Codes that are numbered by
  // family lie in between.
  constexpr double kMeaningfulRatioMax = 0.3;
  constexpr double kArbitraryRatioMin = 0.7;
  // A score that passes the F test by chance has a ratio near 1 too, but a small effect.
  constexpr double kArbitraryEffectMin = 0.2;
  const std::vector<std::size_t> columns = order_test_columns(schema);
  const RowsByLabel sample = sample_by_label(table, table.columns[schema.targets.front()], columns);
  MeanDifferences sum;
  for (const std::size_t n : columns) {
    for (const std::vector<double>& scores :
         feature_scores(table.columns[n], schema.columns[n].type, sample)) {
      const MeanDifferences differences = mean_differences(scores, sample);
      sum.adjacent += differences.adjacent;
      sum.overall += differences.overall;
    }
  }
  if (sum.overall > 0 && sum.adjacent < kMeaningfulRatioMax * sum.overall) {
    return LabelOrder::kMeaningful;
  }
  if (sum.overall > kArbitraryEffectMin) {
    return sum.adjacent > kArbitraryRatioMin * sum.overall ? LabelOrder::kArbitrary
                                                           : LabelOrder::kUnknown;
  }
  const bool has_text = std::ranges::any_of(schema.columns, [](const ColumnSummary& column) {
    return column.is_used && needs_embedding(column.type);
  });
  return columns.empty() || has_text ? LabelOrder::kUnknown : LabelOrder::kNoEffect;
}

}  // namespace gradmill::table
