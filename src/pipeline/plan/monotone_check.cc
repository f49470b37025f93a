// A constraint is about a column's effect with all other columns held fixed, which can be the
// reverse of its plain trend (Simpson's paradox). The trend is therefore measured on the part of
// the column that the other columns do not explain.
#include "pipeline/plan/monotone_check.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <numeric>
#include <optional>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "table/profile/column_roles.h"

namespace gradmill::pipeline {
namespace {

/// Returns the rank of each value, scaled to (0, 1). Equal values share their mean rank.
std::vector<double> relative_ranks(const std::vector<double>& values) {
  std::vector<double> sorted = values;
  std::ranges::sort(sorted);
  std::vector<double> ranks;
  ranks.reserve(values.size());
  for (const double value : values) {
    const auto [first, last] = std::ranges::equal_range(sorted, value);
    ranks.push_back(static_cast<double>((first - sorted.begin()) + (last - sorted.begin())) /
                    static_cast<double>(2 * values.size()));
  }
  return ranks;
}

/// Numbers the categories of a column, or its quantile bins.
std::vector<std::size_t> level_numbers(std::vector<double> values, bool is_category) {
  constexpr double kBins = 32;
  if (!is_category) {
    values = relative_ranks(values);
    std::ranges::transform(
        values, values.begin(), [](double rank) { return std::floor(rank * kBins); });
  }
  std::map<double, std::size_t> numbers;
  std::vector<std::size_t> levels;
  levels.reserve(values.size());
  for (const double value : values) {
    levels.push_back(numbers.try_emplace(value, numbers.size()).first->second);
  }
  return levels;
}

/// Subtracts from `values` the mean of each row's level, if the levels explain more than chance.
void remove_level_means(std::vector<double>& values, const std::vector<std::size_t>& levels) {
  const std::size_t count = std::ranges::max(levels) + 1;
  std::vector<double> means(count);
  std::vector<double> sizes(count);
  for (std::size_t row = 0; row < values.size(); ++row) {
    means[levels[row]] += values[row];
    ++sizes[levels[row]];
  }
  double explained = 0;
  for (std::size_t level = 0; level < count; ++level) {
    means[level] /= sizes[level];
    explained += sizes[level] * means[level] * means[level];
  }
  const double variance = std::inner_product(values.begin(), values.end(), values.begin(), 0.0) /
                          static_cast<double>(values.size());
  const auto freedom = static_cast<double>(count);
  if (explained > variance * (freedom + 3 * std::sqrt(2 * freedom))) {
    for (std::size_t row = 0; row < values.size(); ++row) {
      values[row] -= means[levels[row]];
    }
  }
}

/// The rows that have a value in the constrained column.
class TrendSample {
 public:
  TrendSample(const Planning& planning, std::size_t column)
      : encoder_(planning.signature.encoder), column_(column) {
    constexpr std::size_t kCellsMax = 2'000'000;
    const table::Table& table = planning.sample();
    const auto& cells =
        table.columns[table::find_column(table, encoder_.columns()[column].name, "monotone")].cells;
    const std::size_t stride =
        1 + planning.rows.size() / std::max<std::size_t>(1000, kCellsMax / encoder_.features());
    model::Rows rows;
    for (std::size_t n = 0; n < planning.rows.size(); n += stride) {
      if (const std::uint32_t row = planning.rows[n]; cells[row].is_number()) {
        rows.push_back(row);
        values_.push_back(cells[row].number());
        const auto& weight = planning.schema.weight;
        weights_.push_back(weight ? table.columns[*weight].cells[row].number() : 1);
      }
    }
    if (!rows.empty()) {
      rows_ = planning.signature.shard(table, rows);
    }
  }

  /// Returns the index of a target that clearly moves against `direction`.
  [[nodiscard]] std::optional<std::size_t> opposed_target(int direction,
                                                          std::uint32_t positive_class) const {
    constexpr std::size_t kRowsMin = 20;
    if (values_.size() < kRowsMin) {
      return std::nullopt;
    }
    const std::vector<double> plain = relative_ranks(values_);
    const std::vector<std::vector<std::size_t>> controls = other_columns();
    const std::vector<double> partial = unexplained(plain, controls);
    for (std::size_t k = 0; k < std::max(1U, rows_.target_count); ++k) {
      std::vector<double> targets(rows_.rows);
      for (std::size_t row = 0; row < targets.size(); ++row) {
        targets[row] = direction * (rows_.target_count > 0
                                        ? rows_.targets[row * rows_.target_count + k]
                                        : static_cast<double>(rows_.labels[row] == positive_class));
      }
      const std::vector<double> ranks = relative_ranks(targets);
      // If the plain trend agrees, the constraint may be meant to overrule a correlated column.
      // If it disagrees, the constraint needs some support, because a near copy of the column
      // leaves too little of it to measure.
      const int trend = clear_sign(plain, ranks);
      const bool is_opposed =
          trend < 0
              ? correlation(plain, targets) < 0 &&
                    correlation(partial, unexplained(ranks, controls)) < standard_error()
              : trend == 0 && clear_sign(partial, ranks) < 0 && correlation(partial, targets) < 0;
      if (is_opposed) {
        return k;
      }
    }
    return std::nullopt;
  }

 private:
  /// Returns the level_numbers() of each other column.
  [[nodiscard]] std::vector<std::vector<std::size_t>> other_columns() const {
    std::vector<std::vector<std::size_t>> controls;
    for (std::size_t other = 0; other < encoder_.columns().size(); ++other) {
      const auto& input = encoder_.columns()[other].input;
      if (other != column_ && !std::holds_alternative<table::NgramInput>(input)) {
        const std::size_t offset = encoder_.offsets()[other];
        std::vector<double> values(rows_.rows);
        for (std::size_t row = 0; row < values.size(); ++row) {
          values[row] = rows_.value(row, offset);
        }
        controls.push_back(level_numbers(std::move(values),
                                         std::holds_alternative<table::CategoricalInput>(input)));
      }
    }
    return controls;
  }

  /// Returns the residuals of an additive model of the `controls`, fitted by backfitting.
  [[nodiscard]] static std::vector<double> unexplained(
      std::vector<double> ranks, const std::vector<std::vector<std::size_t>>& controls) {
    constexpr int kSweeps = 4;
    std::ranges::transform(ranks, ranks.begin(), [](double rank) { return rank - 0.5; });
    for (int sweep = 0; sweep < kSweeps; ++sweep) {
      for (const std::vector<std::size_t>& levels : controls) {
        remove_level_means(ranks, levels);
      }
    }
    return ranks;
  }

  [[nodiscard]] double mean(const auto& value_of) const {
    double sum = 0;
    for (std::size_t row = 0; row < weights_.size(); ++row) {
      sum += weights_[row] * value_of(row);
    }
    return sum / std::accumulate(weights_.begin(), weights_.end(), 0.0);
  }

  [[nodiscard]] double covariance(std::span<const double> a, std::span<const double> b) const {
    const double of_a = mean([&](std::size_t row) { return a[row]; });
    const double of_b = mean([&](std::size_t row) { return b[row]; });
    return mean([&](std::size_t row) { return (a[row] - of_a) * (b[row] - of_b); });
  }

  [[nodiscard]] double correlation(std::span<const double> a, std::span<const double> b) const {
    constexpr double kRounding = 1e-20;
    const double variances = covariance(a, a) * covariance(b, b);
    return variances > kRounding ? covariance(a, b) / std::sqrt(variances) : 0;
  }

  /// Returns that of a correlation near zero, with Kish's effective sample size.
  [[nodiscard]] double standard_error() const {
    return std::sqrt(mean([&](std::size_t row) { return weights_[row]; }) /
                     std::accumulate(weights_.begin(), weights_.end(), 0.0));
  }

  /// Returns the sign of a correlation with ranks, or 0 unless it is both significant and strong.
  [[nodiscard]] int clear_sign(std::span<const double> values,
                               std::span<const double> ranks) const {
    constexpr double kStandardErrors = 4;
    constexpr double kStrengthMin = 0.15;  // For two classes, about an AUC of 0.575.
    const double found = correlation(values, ranks);
    // Ties limit the correlation, most of all those of a rare class.
    const double attainable = std::sqrt(12 * covariance(ranks, ranks));
    if (std::abs(found) < std::max(kStandardErrors * standard_error(), kStrengthMin * attainable)) {
      return 0;
    }
    return found < 0 ? -1 : 1;
  }

  const table::Encoder& encoder_;
  const std::size_t column_;
  std::vector<double> values_;
  std::vector<double> weights_;
  ml::Shard rows_;
};

}  // namespace

void check_monotone_direction(const Planning& planning, std::size_t column, int direction) {
  const std::optional<std::size_t> target =
      TrendSample(planning, column).opposed_target(direction, planning.positive_class);
  if (!target) {
    return;
  }
  const std::string& name = planning.signature.encoder.columns()[column].name;
  const std::vector<std::string>& labels = planning.signature.labels;
  const table::Schema& schema = planning.schema;
  std::string subject = formats::in_quotes(schema.columns[schema.targets[*target]].name);
  Remedy remedy = {"ignore", join_list({name}), "reverse the constraint, or omit it and use {}"};
  if (!labels.empty()) {
    subject = "the probability of the positive class " +
              formats::in_quotes(labels[planning.positive_class]);
    remedy = {"positive_class",
              labels[1 - planning.positive_class],
              "reverse the constraint, or use {} if it refers to that class"};
  } else if (!schema.target_classes.empty()) {
    subject = fmt::format("the probability of the positive class {} of {}",
                          formats::in_quotes(schema.target_classes[*target][1]),
                          subject);
  }
  throw invalid_input(Diagnostic{
      .code = "contradicted_constraint",
      .option = "monotone",
      .column = name,
      .message = fmt::format(
          "in the data, {} clearly {} as column {} rises, so '{}' would erase the column's effect",
          subject,
          direction > 0 ? "falls" : "rises",
          formats::in_quotes(name),
          direction > 0 ? "increasing" : "decreasing"),
      .remedy = std::move(remedy)});
}

}  // namespace gradmill::pipeline
