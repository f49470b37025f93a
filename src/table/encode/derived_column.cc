#include "table/encode/derived_column.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include <fmt/core.h>

#include "table/date_text.h"

namespace gradmill::table {

bool can_derive(DerivedColumn::Operation operation,
                const EncodedColumn& left,
                const EncodedColumn& right) {
  using enum DerivedColumn::Operation;
  const auto* const first = std::get_if<NumericInput>(&left.input);
  if (first == nullptr || left.name == right.name) {
    return false;
  }
  if (const auto* const category = std::get_if<CategoricalInput>(&right.input)) {
    return first->date_format.empty() && !category->values.empty() &&
           (operation == kRatio || operation == kDifference);
  }
  const auto* const second = std::get_if<NumericInput>(&right.input);
  if (second == nullptr || first->date_format.empty() != second->date_format.empty()) {
    return false;
  }
  return first->date_format.empty() ||
         (operation == kDifference &&
          has_year(first->date_format) == has_year(second->date_format));
}

std::vector<float> category_means(std::span<const double> numbers,
                                  std::span<const double> categories,
                                  std::size_t count) {
  constexpr double kRowsMin = 10;
  constexpr double kLargest = std::numeric_limits<float>::max();
  struct Sum {
    double total = 0;
    double rows = 0;
  };
  std::vector<Sum> sums(count + 1);
  const auto add = [&](std::size_t index, double number) {
    sums[index].total += std::clamp(number, -kLargest, kLargest);
    ++sums[index].rows;
  };
  for (std::size_t row = 0; row < numbers.size(); ++row) {
    if (!std::isnan(numbers[row])) {
      add(count, numbers[row]);
      if (!std::isnan(categories[row])) {
        add(static_cast<std::size_t>(categories[row]), numbers[row]);
      }
    }
  }
  std::vector<float> means(sums.size());
  std::ranges::transform(sums, means.begin(), [&](const Sum& own) {
    const Sum& used = own.rows >= kRowsMin ? own : sums.back();
    return static_cast<float>(used.total / std::max(1.0, used.rows));
  });
  return means;
}

std::vector<double> derived_values(const DerivedColumn& column,
                                   std::vector<double> left,
                                   std::span<const double> right) {
  std::vector<double> means;
  if (!column.means.empty()) {
    for (const double index : right) {
      means.push_back(std::isnan(index) ? column.means.back()
                                        : column.means[static_cast<std::size_t>(index)]);
    }
    right = means;
  }
  const auto apply = [&](auto operation) {
    std::ranges::transform(left, right, left.begin(), operation);
    return std::move(left);
  };
  switch (column.operation) {
    case DerivedColumn::Operation::kRatio:
      return apply(std::divides());
    case DerivedColumn::Operation::kDifference:
      return apply(std::minus());
    case DerivedColumn::Operation::kProduct:
      return apply(std::multiplies());
    case DerivedColumn::Operation::kSum:
      return apply(std::plus());
  }
  std::unreachable();
}

std::string derived_name(const DerivedColumn& column, std::span<const EncodedColumn> columns) {
  const std::string& left = columns[column.left].name;
  const std::string& right = columns[column.right].name;
  return fmt::format("{} {} {}",
                     left,
                     enum_names(column.operation).at(std::to_underlying(column.operation)),
                     column.means.empty() ? right : fmt::format("mean({}) by {}", left, right));
}

}  // namespace gradmill::table
