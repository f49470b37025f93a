// Fits an Encoder to the training rows.
#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "table/date_text.h"
#include "table/encoder.h"
#include "table/value_counts.h"

namespace gradmill::table {
namespace {

/// Distinct numbers in ascending order, each with its row count.
using Counts = std::vector<std::pair<double, std::uint64_t>>;

/// Returns the quantile at `fraction` (0 to 1), without interpolation.
double quantile(const Counts& counts, std::uint64_t rows, double fraction) {
  const auto rank = static_cast<std::uint64_t>(fraction * static_cast<double>(rows - 1));
  std::uint64_t before = 0;
  for (const auto& [value, count] : counts) {
    before += count;
    if (before > rank) {
      return value;
    }
  }
  return counts.back().first;
}

std::vector<double> bin_edges(const Counts& counts, std::uint64_t rows, std::size_t bins) {
  constexpr std::size_t kMinCount = 4;
  std::vector<double> edges;
  for (std::size_t n = 0; n <= bins && bins > 0; ++n) {
    const double edge = quantile(counts, rows, static_cast<double>(n) / static_cast<double>(bins));
    if (edges.empty() || (edge > edges.back() && std::isfinite(edge - edges.back()))) {
      edges.push_back(edge);
    }
  }
  return edges.size() >= kMinCount ? edges : std::vector<double>();
}

/// Returns the 5th and 95th percentiles. If they are equal, as in a column of mostly zeros, the
/// range is extended to include the interquartile range of the remaining values.
std::pair<double, double> typical_range(const Counts& counts, std::uint64_t rows) {
  const double low = quantile(counts, rows, 0.05);
  const double high = quantile(counts, rows, 0.95);
  if (low < high || counts.size() == 1) {
    return {low, high};
  }
  Counts others = counts;
  const auto usual = std::ranges::find(others, low, &Counts::value_type::first);
  rows -= usual->second;
  others.erase(usual);
  return {std::min(low, quantile(others, rows, 0.25)), std::max(low, quantile(others, rows, 0.75))};
}

/// Clamps values that lie more than ten typical ranges outside the typical range (a wide variant of
/// Tukey's fences). Otherwise one sentinel such as 1e30 would dominate the standard deviation.
Counts winsorized(Counts counts, std::uint64_t rows) {
  const auto [low, high] = typical_range(counts, rows);
  const double reach = 10 * (high - low);
  for (auto& one : counts) {
    one.first = reach > 0 ? std::clamp(one.first, low - reach, high + reach) : one.first;
  }
  return counts;
}

/// Sets the mean and standard deviation. Summing in value order makes them independent of row
/// order.
void fit_scale(const Counts& counts, double rows, NumericInput& input) {
  // Rescale by a power of two so that squares neither overflow nor underflow.
  const double largest =
      std::max({-counts.front().first, counts.back().first, std::numeric_limits<double>::min()});
  const double unit = std::scalbn(1.0, std::ilogb(largest));
  double sum = 0;
  for (const auto& [value, count] : counts) {
    sum += value / unit * static_cast<double>(count);
  }
  const double mean = sum / rows;
  double squares = 0;
  for (const auto& [value, count] : counts) {
    squares += (value / unit - mean) * (value / unit - mean) * static_cast<double>(count);
  }
  input.mean = mean * unit;
  const double deviation = std::sqrt(squares / rows) * unit;
  // A constant column has zero deviation, up to rounding error.
  input.deviation = deviation > 1e-15 * std::abs(input.mean) ? deviation : 1;
}

NumericInput number_input(const Counts& counts, std::uint64_t missing, std::size_t bins) {
  NumericInput input;
  input.has_missing_indicator = missing > 0;
  std::uint64_t rows = 0;
  for (const auto& one : counts) {
    rows += one.second;
  }
  if (rows > 0) {
    fit_scale(winsorized(counts, rows), static_cast<double>(rows), input);
    input.median = quantile(counts, rows, 0.5);
    input.edges = bin_edges(counts, rows, bins);
  }
  return input;
}

/// Selects each period (day, week, year) that the timestamps exceed in range and vary within.
std::vector<double> periods_of(const Counts& seconds) {
  constexpr double kDay = 86'400;
  std::vector<double> periods;
  for (const double period : {kDay, 7 * kDay, 365.2425 * kDay}) {
    const auto is_elsewhere = [&](const auto& one) {
      return std::fmod(one.first - seconds.front().first, period) != 0;
    };
    if (std::any_of(seconds.begin(), seconds.end(), is_elsewhere) &&
        seconds.back().first - seconds.front().first > period) {
      periods.push_back(period);
    }
  }
  return periods;
}

NumericInput date_input(const Column& column,
                        const ValueCounts& counts,
                        const ColumnSummary& summary,
                        std::size_t bins) {
  const std::string_view format = summary.date_format;
  std::map<double, std::uint64_t> rows_by_time;
  std::uint64_t words = 0;
  for (const ValueCount& one : counts.values) {
    const std::optional<double> time = parse_date_seconds(column.format_cell(one.value), format);
    (time ? rows_by_time[*time] : words) += one.rows;
  }
  const Counts seconds(rows_by_time.begin(), rows_by_time.end());
  NumericInput input = number_input(seconds, counts.missing + words, bins);
  input.date_format = format;
  input.allows_invalid_text = !summary.invalid_example.empty();
  input.periods = periods_of(seconds);
  return input;
}

CategoricalInput category_input(const Column& column,
                                const ValueCounts& counts,
                                const EncoderOptions& options) {
  std::vector<ValueFrequency> all;
  for (const ValueCount& one : counts.values) {
    all.push_back({column.format_cell(one.value), one.rows});
  }
  std::sort(all.begin(), all.end(), [](const ValueFrequency& a, const ValueFrequency& b) {
    return a.rows != b.rows ? a.rows > b.rows : a.value < b.value;
  });
  CategoricalInput input;
  input.has_others = counts.missing > 0;
  for (ValueFrequency& one : all) {
    if (input.values.size() < options.max_categories && one.rows >= options.min_category_rows) {
      input.values.push_back(std::move(one.value));
    } else {
      input.has_others = true;
    }
  }
  std::sort(input.values.begin(), input.values.end());
  return input;
}

/// Disables standardisation and clipping, but keeps an offset if a float would be too imprecise.
void leave_unscaled(const Counts& counts, NumericInput& input) {
  // At this mean/deviation ratio a float keeps three useful digits.
  constexpr double kFarOff = 1e4;
  const bool is_rounded = std::any_of(counts.begin(), counts.end(), [](const auto& one) {
    return std::abs(one.first) <= std::numeric_limits<float>::max() &&
           static_cast<float>(one.first) != one.first;
  });
  const bool loses_digits =
      is_rounded && counts.size() > 1 && std::abs(input.mean) > kFarOff * input.deviation;
  input.mean = loses_digits ? *input.median : 0;
  input.deviation = 1;
  input.is_clipped = false;
}

void downweight(NumericInput& input) {
  input.edges.clear();
  input.deviation = std::min(5 * input.deviation, std::numeric_limits<double>::max());
}

NumericInput numeric_column_input(const Column& whole,
                                  const ValueCounts& counts,
                                  const EncoderOptions& options) {
  Counts numbers;
  numbers.reserve(counts.numbers);
  std::uint64_t missing = counts.missing;
  for (const ValueCount& one : counts.values) {
    if (one.value.is_number()) {
      numbers.emplace_back(one.value.number(), one.rows);
    } else {
      missing += one.rows;
    }
  }
  NumericInput input = number_input(numbers, missing, options.bins);
  const Cells others = whole.cells.without_numbers();
  input.allows_invalid_text =
      std::any_of(others.begin(), others.end(), [](Cell cell) { return cell.is_text(); });
  if (!options.standardizes) {
    leave_unscaled(numbers, input);
  }
  return input;
}

}  // namespace

Encoder Encoder::fitted(const Table& table,
                        const Schema& schema,
                        std::span<const std::uint32_t> rows,
                        const EncoderOptions& options) {
  Header header;
  header.has_header = table.has_header;
  for (const std::size_t target : schema.targets) {
    header.targets.push_back(table.columns[target].name);
  }
  // Sort the indices once so that every column is read sequentially.
  std::vector<std::uint32_t> ascending(rows.begin(), rows.end());
  std::sort(ascending.begin(), ascending.end());
  std::vector<EncodedColumn> columns;
  for (std::size_t n = 0; n < table.columns.size(); ++n) {
    const Column& whole = table.columns[n];
    header.names.push_back(whole.name);
    if (!schema.is_feature(n)) {
      continue;
    }
    const Column part = whole.part(ascending);
    const ValueCounts counts = count_values(part);
    if (schema.columns[n].type == ColumnType::kCategory) {
      columns.push_back({whole.name, category_input(part, counts, options)});
    } else if (schema.columns[n].type == ColumnType::kDate) {
      columns.push_back({whole.name, date_input(part, counts, schema.columns[n], options.bins)});
    } else {
      NumericInput input = numeric_column_input(whole, counts, options);
      if (options.downweighted.contains(n)) {
        downweight(input);
      }
      columns.push_back({whole.name, std::move(input)});
    }
  }
  return {std::move(header), std::move(columns)};
}

}  // namespace gradmill::table
