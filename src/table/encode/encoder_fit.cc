// Fits an Encoder to the training rows.
#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <ranges>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "table/cell_text.h"
#include "table/date_text.h"
#include "table/encode/compact_row.h"
#include "table/encode/encoder.h"
#include "table/profile/value_counts.h"

namespace gradmill::table {
namespace {

// The columns of a compact encoder share these limits, which bound the size of a model.
constexpr std::size_t kCategoryBytesMax = std::size_t{2} << 20U;
constexpr std::size_t kBytesPerCategory = 10;  // Counted in addition to its text.
constexpr std::size_t kCodesMax = 65'536;
constexpr std::size_t kTermsMax = 16'384;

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

/// Like bin_edges(), but a frequent value cannot use up several quantiles, and a column with few
/// values gets an edge at each of them.
std::vector<double> spread_bin_edges(Counts counts, std::uint64_t rows, std::size_t bins) {
  if (bins == 0) {
    return {};
  }
  const std::uint64_t cap = counts.size() <= bins + 1 ? 1 : 1 + rows / (4 * bins);
  std::uint64_t capped_rows = 0;
  for (auto& entry : counts) {
    entry.second = std::min(entry.second, cap);
    capped_rows += entry.second;
  }
  return bin_edges(counts, capped_rows, bins);
}

/// Returns the distinct values if they can be codes: integers that repeat, and too many for bins to
/// separate them. Each fit tests whether they are informative.
std::vector<double> possible_codes(const Counts& counts) {
  constexpr std::size_t kSeparatedByBins = 17;
  std::vector<double> codes;
  std::uint64_t rows = 0;
  for (const auto& [value, count] : counts) {
    if (value != std::floor(value)) {
      return {};
    }
    if (codes.empty() || value != codes.back()) {
      codes.push_back(value);
    }
    rows += count;
  }
  return codes.size() > kSeparatedByBins && 2 * codes.size() < rows ? codes : std::vector<double>();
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
  for (auto& entry : counts) {
    entry.first = reach > 0 ? std::clamp(entry.first, low - reach, high + reach) : entry.first;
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

NumericInput number_input(const Counts& counts,
                          std::uint64_t missing,
                          const EncoderOptions& options) {
  NumericInput input;
  input.has_missing_indicator = missing > 0;
  std::uint64_t rows = 0;
  for (const auto& entry : counts) {
    rows += entry.second;
  }
  if (rows > 0) {
    fit_scale(winsorized(counts, rows), static_cast<double>(rows), input);
    input.median = quantile(counts, rows, 0.5);
    input.edges = options.is_compact ? spread_bin_edges(counts, rows, options.bins)
                                     : bin_edges(counts, rows, options.bins);
  }
  // In a float, centring merges the small values of a column that spans many orders of magnitude.
  if (options.is_compact && compact_edges(input).size() < input.edges.size() &&
      std::abs(input.mean) < input.deviation) {
    input.mean = 0;
  }
  return input;
}

/// Selects each period (day, week, year) that the timestamps exceed in range and vary within.
std::vector<double> periods_of(const Counts& seconds) {
  constexpr double kDay = 86'400;
  std::vector<double> periods;
  for (const double period : {kDay, 7 * kDay, 365.2425 * kDay}) {
    const auto is_elsewhere = [&](const auto& entry) {
      return std::fmod(entry.first - seconds.front().first, period) != 0;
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
                        const EncoderOptions& options) {
  const std::string_view format = summary.date_format;
  std::map<double, std::uint64_t> rows_by_time;
  std::uint64_t words = 0;
  bool is_utc = true;
  bool is_shifted = true;
  for (const ValueCount& entry : counts.values) {
    const std::optional<DateTime> time = parse_date(column.format_cell(entry.value), format);
    (time ? rows_by_time[time->local] : words) += entry.rows;
    is_utc = is_utc && (!time || time->offset == 0);
    is_shifted = is_shifted && (!time || time->offset.value_or(0) != 0);
  }
  const Counts seconds(rows_by_time.begin(), rows_by_time.end());
  NumericInput input = number_input(seconds, counts.missing + words, options);
  input.date_format = format;
  input.clock = is_utc       ? NumericInput::Clock::kUtc
                : is_shifted ? NumericInput::Clock::kShifted
                             : NumericInput::Clock::kLocal;
  input.allows_invalid_text = !summary.invalid_example.empty();
  input.periods = periods_of(seconds);
  if (options.is_compact) {
    Counts days = seconds;
    for (auto& entry : days) {
      entry.first = day_number(entry.first);
    }
    input.codes = possible_codes(days);
  }
  return input;
}

/// Adds the frequencies of the whole data to those of a sample.
void complete_categories(std::vector<ValueFrequency>& all,
                         const std::vector<ValueFrequency>& whole) {
  std::map<std::string, std::uint64_t> rows;
  bool has_zero_fractions = false;
  for (ValueFrequency& entry : std::exchange(all, {})) {
    has_zero_fractions = has_zero_fractions || entry.value.ends_with(".0");
    rows[std::move(entry.value)] = entry.rows;
  }
  for (auto [value, count] : whole) {
    if (!has_zero_fractions && value.ends_with(".0") && is_numeric_field(value)) {
      value.resize(value.size() - 2);  // Schema inference reads 7.0 beside 7 as 7.
    }
    rows[std::move(value)] += count;
  }
  for (const auto& [value, count] : rows) {
    all.push_back({value, count});
  }
}

/// Like possible_codes(), for a `sample` and the frequencies of the `whole` data.
std::vector<double> complete_codes(const ValueCounts& sample,
                                   const std::vector<ValueFrequency>& whole,
                                   char decimal) {
  std::map<double, std::uint64_t> rows;
  for (const auto& [value, count] : whole) {
    if (const auto number = parse_formatted_number(value, decimal);
        number && std::isfinite(*number)) {
      rows[*number] += count;
    }
  }
  for (const auto& [cell, count] : std::span(sample.values).first(sample.numbers)) {
    rows.try_emplace(cell.number(), count);
  }
  return possible_codes({rows.begin(), rows.end()});
}

CategoricalInput category_input(const Column& column,
                                std::size_t position,
                                const ValueCounts& counts,
                                const EncoderOptions& options,
                                std::size_t bytes_left) {
  std::vector<ValueFrequency> all;
  all.reserve(counts.values.size());
  for (const ValueCount& entry : counts.values) {
    all.push_back({column.format_cell(entry.value), entry.rows});
  }
  if (options.frequencies) {
    complete_categories(all, options.frequencies(position));
  }
  std::sort(all.begin(), all.end(), [](const ValueFrequency& a, const ValueFrequency& b) {
    return a.rows != b.rows ? a.rows > b.rows : a.value < b.value;
  });
  CategoricalInput input;
  input.has_others = counts.missing > 0;
  for (ValueFrequency& frequency : all) {
    const std::size_t bytes = frequency.value.size() + kBytesPerCategory;
    if (input.values.size() < options.max_categories &&
        frequency.rows >= options.min_category_rows && bytes <= bytes_left) {
      bytes_left -= bytes;
      input.values.push_back(std::move(frequency.value));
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
  const bool is_rounded = std::any_of(counts.begin(), counts.end(), [](const auto& entry) {
    return std::abs(entry.first) <= std::numeric_limits<float>::max() &&
           static_cast<float>(entry.first) != entry.first;
  });
  const bool loses_digits =
      is_rounded && counts.size() > 1 && std::abs(input.mean) > kFarOff * input.deviation;
  input.mean = loses_digits ? *input.median : 0;
  input.deviation = 1;
  input.is_clipped = false;
}

NumericInput numeric_column_input(const Column& whole,
                                  const ValueCounts& counts,
                                  const EncoderOptions& options) {
  Counts numbers;
  numbers.reserve(counts.numbers);
  std::uint64_t missing = counts.missing;
  for (const ValueCount& entry : counts.values) {
    if (entry.value.is_number()) {
      numbers.emplace_back(entry.value.number(), entry.rows);
    } else {
      missing += entry.rows;
    }
  }
  NumericInput input = number_input(numbers, missing, options);
  const Cells others = whole.cells.without_numbers();
  input.allows_invalid_text =
      std::any_of(others.begin(), others.end(), [](Cell cell) { return cell.is_text(); });
  if (!options.standardizes) {
    leave_unscaled(numbers, input);
  }
  if (options.is_compact && options.finds_codes) {
    input.codes = possible_codes(numbers);
  }
  return input;
}

/// Returns the hashes of the most frequent texts of `column` that `input` cannot parse.
std::vector<std::uint32_t> missing_markers_of(const Column& column, const NumericInput& input) {
  constexpr std::size_t kMarkersMax = 1000;
  std::vector<std::pair<std::uint64_t, std::uint32_t>> rows_and_hashes;
  if (input.date_format.empty()) {
    for (const auto& [cell, rows] : count_values(column).values) {
      if (cell.is_text()) {
        rows_and_hashes.emplace_back(rows, NumericInput::marker_hash(column.format_cell(cell)));
      }
    }
  } else {  // After normalize_dates(), only the pool has the invalid dates.
    for (std::uint32_t n = 0; n < column.texts.size(); ++n) {
      if (const std::string_view text = column.texts.prefix(n);
          text != column.name && !parse_date(text, input.date_format)) {
        rows_and_hashes.emplace_back(1, NumericInput::marker_hash(text));
      }
    }
  }
  std::ranges::sort(rows_and_hashes, std::greater());
  auto hashes = rows_and_hashes | std::views::take(kMarkersMax) | std::views::values |
                std::ranges::to<std::vector>();
  std::ranges::sort(hashes);
  return hashes;
}

/// Returns whether a labelled row of `table` has no value in any input column.
bool has_empty_row(const Table& table, const Schema& schema) {
  const auto is_empty = [&](std::size_t row) {
    for (std::size_t n = 0; n < table.columns.size(); ++n) {
      if (const Cell cell = table.columns[n].cells[row];
          schema.is_input(n) && !cell.is_missing() &&
          (!cell.is_text() || schema.columns[n].type != ColumnType::kNumber)) {
        return false;
      }
    }
    return schema.targets.empty() || !table.columns[schema.targets.front()].cells[row].is_missing();
  };
  return std::ranges::any_of(std::views::iota(0UZ, table.rows()), is_empty);
}

/// Records the separators of a column, unless the table's decimal separator implies them.
void add_separators(const ColumnSummary& column, Header& header) {
  const Separators& used = column.separators;
  if (used.of_thousands() != 0 || used.of(other_separator(header.decimal())) == Use::kDecimals) {
    header.separators[column.name] = used;
  }
}

/// Counts the feature columns of `type` with at least `values` distinct values. Never returns 0.
std::size_t columns_sharing_limit(const Schema& schema, ColumnType type, std::uint64_t values) {
  std::size_t count = 0;
  for (std::size_t n = 0; n < schema.columns.size(); ++n) {
    const ColumnSummary& column = schema.columns[n];
    count += column.type == type && column.values >= values && schema.is_feature(n) ? 1U : 0U;
  }
  return std::max<std::size_t>(1, count);
}

}  // namespace

NumericInput fitted_number(std::vector<double> values, const EncoderOptions& options) {
  const std::size_t missing = std::erase_if(values, [](double x) { return !std::isfinite(x); });
  std::ranges::sort(values);
  Counts counts;
  for (const double value : values) {
    if (counts.empty() || counts.back().first != value) {
      counts.emplace_back(value + 0.0, 0);  // The sum turns -0 into 0.
    }
    ++counts.back().second;
  }
  return number_input(counts, missing, options);
}

Encoder Encoder::fitted(const Table& table,
                        const Schema& schema,
                        std::span<const std::uint32_t> rows,
                        const EncoderOptions& options) {
  Header header;
  header.has_header = table.has_header;
  header.format = table.format;
  header.format.date_format.clear();
  header.target_classes = schema.target_classes;
  header.has_empty_rows = has_empty_row(table, schema);
  for (const std::size_t target : schema.targets) {
    header.targets.push_back(table.columns[target].name);
  }
  // Sort the indices once so that every column is read sequentially.
  std::vector<std::uint32_t> ascending(rows.begin(), rows.end());
  std::sort(ascending.begin(), ascending.end());
  const std::size_t category_bytes =
      options.is_compact
          ? kCategoryBytesMax / columns_sharing_limit(schema, ColumnType::kCategory, 1000)
          : SIZE_MAX;
  const auto terms =
      static_cast<std::uint32_t>(kTermsMax / columns_sharing_limit(schema, ColumnType::kText, 0));
  std::size_t codes_left = kCodesMax;
  std::vector<EncodedColumn> columns;
  for (std::size_t n = 0; n < table.columns.size(); ++n) {
    const Column& whole = table.columns[n];
    header.names.push_back(whole.name);
    if ((schema.columns[n].is_used || schema.weight == n) &&
        !schema.columns[n].unit.symbol.empty()) {
      header.units[whole.name] = schema.columns[n].unit;
    }
    if (schema.is_feature(n) || schema.weight == n ||
        (schema.columns[n].is_used && !schema.has_classes())) {
      add_separators(schema.columns[n], header);
    }
    if (table.has_header && schema.columns[n].type == ColumnType::kIdentifier &&
        !schema.columns[n].is_used) {
      header.identifiers.push_back(whole.name);
    }
    if (!schema.is_feature(n)) {
      continue;
    }
    const ColumnSummary& summary = schema.columns[n];
    if (summary.type == ColumnType::kText) {
      columns.push_back({whole.name, NgramInput::fitted(whole, ascending, terms)});
      continue;
    }
    const Column part = whole.part(ascending);
    const ValueCounts counts = count_values(part);
    if (summary.type == ColumnType::kCategory) {
      columns.push_back({whole.name, category_input(part, n, counts, options, category_bytes)});
      continue;
    }
    NumericInput input = summary.type == ColumnType::kDate
                             ? date_input(part, counts, summary, options)
                             : numeric_column_input(whole, counts, options);
    if (input.allows_invalid_text) {
      input.missing_markers = missing_markers_of(whole, input);
    }
    if (options.frequencies && options.finds_codes && input.date_format.empty() &&
        has_only_integers(counts)) {
      input.codes = complete_codes(counts, options.frequencies(n), header.decimal_of(whole.name));
    }
    if (input.codes.size() > codes_left) {
      input.codes.clear();
    }
    codes_left -= input.codes.size();
    columns.push_back({whole.name, std::move(input)});
  }
  if (header.decimal() == ',' || !header.separators.empty() || table.delimiter == ';') {
    header.delimiter = table.delimiter;
  }
  return {std::move(header), std::move(columns), options.is_compact};
}

}  // namespace gradmill::table
