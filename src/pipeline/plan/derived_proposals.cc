#include "pipeline/plan/derived_proposals.h"

#include <algorithm>
#include <cmath>
#include <ranges>
#include <set>
#include <tuple>

#include "table/encode/derived_column.h"

namespace gradmill::pipeline {
namespace {

using DerivedOperation = table::DerivedColumn::Operation;

struct NumberOperand {
  std::size_t column = 0;
  std::size_t not_positive = 0;  ///< Its rows with zero or less.
  double magnitude = 0;          ///< Of its median.
};

/// The columns that can be operands, each kind in the order of its strength.
struct Operands {
  std::vector<NumberOperand> numbers;
  std::vector<std::size_t> dates;
  std::vector<std::size_t> categories;
};

/// Arithmetic on a flag or a short scale is an interaction that any learner finds.
bool has_several_values(std::span<const double> values) {
  constexpr std::size_t kValuesMin = 5;
  std::set<double> seen;
  return std::ranges::any_of(values, [&](double value) {
    return !std::isnan(value) && seen.insert(value).second && seen.size() == kValuesMin;
  });
}

Operands find_operands(DerivedSample& sample,
                       std::span<const std::size_t> ranked,
                       std::size_t numbers_max) {
  constexpr std::size_t kOthersMax = 8;
  Operands found;
  for (const std::size_t column : ranked) {
    const auto* const input =
        std::get_if<table::NumericInput>(&sample.encoder().columns()[column].input);
    if (input == nullptr || !input->date_format.empty()) {
      if (auto& own = input == nullptr ? found.categories : found.dates; own.size() < kOthersMax) {
        own.push_back(column);
      }
    } else if (found.numbers.size() < numbers_max && has_several_values(sample.operand(column))) {
      const auto not_positive =
          std::ranges::count_if(sample.operand(column), [](double value) { return value <= 0; });
      found.numbers.push_back(
          {column, static_cast<std::size_t>(not_positive), std::abs(input->median.value_or(0))});
    }
  }
  return found;
}

using OperandPair = std::pair<NumberOperand, NumberOperand>;

/// Returns all pairs of the first `paired` numbers, and the most correlated other pairs. Two
/// numbers such as revenue and costs can have no effect alone, and a strong one together.
std::vector<OperandPair> pairs_of_numbers(DerivedSample& sample,
                                          std::span<const NumberOperand> numbers,
                                          std::size_t paired) {
  constexpr double kCorrelationMin = 0.7;
  std::vector<OperandPair> pairs;
  std::vector<std::pair<double, OperandPair>> others;
  for (std::size_t second = 0; second < numbers.size(); ++second) {
    for (const NumberOperand& first : numbers.first(second)) {
      if (second < paired) {
        pairs.emplace_back(first, numbers[second]);
      } else if (const double correlation = sampled_correlation(
                     sample.operand(first.column), sample.operand(numbers[second].column));
                 correlation > kCorrelationMin) {
        others.push_back({correlation, {first, numbers[second]}});
      }
    }
  }
  std::ranges::stable_sort(others, std::greater(), [](const auto& other) { return other.first; });
  pairs.append_range(others | std::views::values | std::views::take(2 * paired));
  return pairs;
}

}  // namespace

const std::vector<double>& DerivedSample::operand(std::size_t column) {
  const auto [entry, is_new] = operands_.try_emplace(column);
  if (is_new) {
    entry->second = encoder_.values(column, table_, rows_);
  }
  return entry->second;
}

table::DerivedColumn DerivedSample::column(DerivedOperation operation,
                                           std::size_t left,
                                           std::size_t right) {
  table::DerivedColumn column = {
      operation, static_cast<std::uint32_t>(left), static_cast<std::uint32_t>(right)};
  if (const auto* const category =
          std::get_if<table::CategoricalInput>(&encoder_.columns()[right].input)) {
    column.means = table::category_means(operand(left), operand(right), category->values.size());
  }
  return column;
}

std::vector<double> DerivedSample::values(const table::DerivedColumn& column) {
  return table::derived_values(column, operand(column.left), operand(column.right));
}

std::vector<table::DerivedColumn> propose_derived(DerivedSample& sample,
                                                  std::span<const std::size_t> ranked,
                                                  std::size_t numbers_max,
                                                  const std::string& time) {
  using enum table::DerivedColumn::Operation;
  const std::vector<table::EncodedColumn>& columns = sample.encoder().columns();
  std::vector<table::DerivedColumn> proposals;
  const auto add = [&](DerivedOperation operation, std::size_t left, std::size_t right) {
    const bool has_time = columns[left].name == time || columns[right].name == time;
    const bool is_relative = std::holds_alternative<table::CategoricalInput>(columns[right].input);
    if (table::can_derive(operation, columns[left], columns[right]) &&
        (!has_time || (operation == kDifference && !is_relative))) {
      proposals.push_back(sample.column(operation, left, right));
    }
  };
  const Operands operands = find_operands(sample, ranked, 6 * numbers_max);
  for (auto [part, whole] : pairs_of_numbers(sample, operands.numbers, numbers_max)) {
    if (std::tie(part.not_positive, whole.magnitude) <
        std::tie(whole.not_positive, part.magnitude)) {
      std::swap(part, whole);
    }
    add(kRatio, part.column, whole.column);
    add(kDifference, whole.column, part.column);
    add(kProduct, whole.column, part.column);
    add(kSum, whole.column, part.column);
  }
  for (const NumberOperand& number : operands.numbers | std::views::take(numbers_max / 2)) {
    for (const std::size_t category : operands.categories) {
      add(number.not_positive == 0 ? kRatio : kDifference, number.column, category);
    }
  }
  std::vector<std::size_t> dates = operands.dates;
  std::ranges::stable_sort(dates, {}, [&](std::size_t column) {
    return std::get<table::NumericInput>(columns[column].input).mean;
  });
  for (std::size_t later = 0; later < dates.size(); ++later) {
    for (const std::size_t earlier : std::span(dates).first(later)) {
      add(kDifference, dates[later], earlier);
    }
  }
  return proposals;
}

double sampled_correlation(std::span<const double> x, std::span<const double> y) {
  constexpr std::size_t kRowsMax = 1000;
  const auto for_each_row = [&](const auto& visit) {
    for (std::size_t row = 0; row < x.size(); row += 1 + x.size() / kRowsMax) {
      if (std::isfinite(x[row]) && std::isfinite(y[row])) {
        visit(x[row], y[row]);
      }
    }
  };
  double rows = 0;
  double mean_x = 0;
  double mean_y = 0;
  for_each_row([&](double a, double b) {
    ++rows;
    mean_x += a;
    mean_y += b;
  });
  mean_x /= rows;
  mean_y /= rows;
  double xx = 0;
  double yy = 0;
  double xy = 0;
  for_each_row([&](double a, double b) {
    xx += (a - mean_x) * (a - mean_x);
    yy += (b - mean_y) * (b - mean_y);
    xy += (a - mean_x) * (b - mean_y);
  });
  const double correlation = xy / std::sqrt(xx) / std::sqrt(yy);
  return std::isfinite(correlation) ? correlation : 0;
}

}  // namespace gradmill::pipeline
