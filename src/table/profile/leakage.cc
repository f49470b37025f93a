#include "table/profile/leakage.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <map>
#include <numeric>
#include <ranges>
#include <span>
#include <tuple>

#include "table/date_text.h"
#include "table/profile/row_order.h"

namespace gradmill::table {
namespace {

struct FoldedRow {
  std::uint32_t row = 0;
  bool fold = false;
};

/// Returns a sample of the labelled rows, in an order that depends only on their values.
std::vector<FoldedRow> leakage_sample(const Table& table, const Schema& schema) {
  constexpr std::size_t kCellsMax = 100'000;
  // With fewer distinct rows, repeats are natural, and a fold needs its share of each.
  constexpr std::size_t kDistinctRowsMin = 100;
  std::vector<std::string> names;
  for (std::size_t n = 0; n < schema.columns.size(); ++n) {
    if (schema.columns[n].is_used) {
      names.push_back(table.columns[n].name);
    }
  }
  const std::vector<std::uint64_t> hashes = row_hashes(table, names);
  const std::size_t rows_max = std::clamp<std::size_t>(kCellsMax / names.size(), 2000, 10'000);
  std::vector<std::pair<std::uint64_t, std::uint32_t>> keyed;
  for (std::uint32_t row = 0; row < hashes.size(); ++row) {
    if (std::ranges::all_of(schema.targets, [&](std::size_t n) {
          return schema.is_label(table.columns[n].cells[row]);
        })) {
      keyed.emplace_back(hashes[row], row);
    }
  }
  std::ranges::sort(keyed);
  std::size_t distinct = 0;
  for (std::size_t n = 0; n < keyed.size(); ++n) {
    distinct += n == 0 || keyed[n].first != keyed[n - 1].first ? 1U : 0U;
  }
  const std::vector<std::uint64_t> groups =
      schema.group ? row_hashes(table, {table.columns[*schema.group].name})
                   : std::vector<std::uint64_t>();
  std::vector<FoldedRow> sample;
  for (std::size_t n = 0; n < keyed.size(); n += 1 + keyed.size() / rows_max) {
    const auto [hash, row] = keyed[n];
    const std::uint64_t key = schema.group                   ? groups[row]
                              : distinct >= kDistinctRowsMin ? hash
                                                             : sample.size();
    sample.push_back({row, key % 2 == 1});
  }
  return sample;
}

/// Returns a number for each cell that equals only that of the same value. Missing values get NaN.
std::vector<double> sampled_values(const Column& column,
                                   const ColumnSummary& summary,
                                   std::span<const FoldedRow> sample,
                                   bool is_ordered) {
  std::vector<double> values;
  std::map<std::uint64_t, double> known;
  for (const FoldedRow& sampled : sample) {
    const Cell cell = column.cells[sampled.row];
    if (cell.is_missing() || (is_ordered && summary.type != ColumnType::kDate)) {
      values.push_back(cell.is_number() ? cell.number() : NAN);
      continue;
    }
    const auto [entry, is_new] =
        known.try_emplace(std::bit_cast<std::uint64_t>(cell), static_cast<double>(known.size()));
    if (is_new && is_ordered) {
      const auto time = parse_date(column.format_cell(cell), summary.date_format);
      entry->second = time ? time->local : NAN;
    }
    values.push_back(entry->second);
  }
  return values;
}

/// Replaces numbers by their mean ranks, which makes the test robust, and indifferent to a monotone
/// transformation.
void convert_to_ranks(std::vector<double>& values) {
  std::vector<double> sorted = values;
  std::ranges::sort(sorted);
  for (double& value : values) {
    const auto equal = std::ranges::equal_range(sorted, value);
    value = static_cast<double>((equal.begin() - sorted.begin()) + (equal.end() - sorted.begin()));
  }
}

struct Observation {
  double value = 0;
  double label = 0;
  bool fold = false;
};

/// Cross-validates the predictions of one label from one column.
class SingleColumnTest {
 public:
  SingleColumnTest(std::span<const FoldedRow> sample, std::vector<double> labels, bool has_classes)
      : sample_(sample), labels_(std::move(labels)), has_classes_(has_classes) {
    std::vector<double> sorted = labels_;
    std::ranges::sort(sorted);
    constant_ = typical_label(sorted);
    double largest = 1;
    for (const double label : labels_) {
      baseline_ += loss(label, constant_);
      largest = std::max(largest, loss(label, constant_));
    }
    // A leak has a few exceptions. Their number follows the rows that carry the constant's loss,
    // so that ignoring them cannot hide a rare class.
    constexpr double kRowsMin = 12;
    const double rows = baseline_ / largest;
    exceptions_ = rows < kRowsMin ? 0 : 1 + static_cast<std::size_t>(rows / 30);
  }

  /// Returns whether the column predicts all rows, or those that have a value if they are the most.
  [[nodiscard]] bool is_leak(std::span<const double> values, bool is_ordered) const {
    if (is_predicted_by(values, is_ordered)) {
      return true;
    }
    std::vector<FoldedRow> rows;
    std::vector<double> labels;
    std::vector<double> present;
    for (std::size_t n = 0; n < values.size(); ++n) {
      if (!std::isnan(values[n])) {
        rows.push_back(sample_[n]);
        labels.push_back(labels_[n]);
        present.push_back(values[n]);
      }
    }
    return present.size() < values.size() && 2 * present.size() > values.size() &&
           SingleColumnTest(rows, std::move(labels), has_classes_)
               .is_predicted_by(present, is_ordered);
  }

 private:
  /// The training rows with one value.
  struct Knot {
    double value = 0;
    double position = 0;  ///< Among the rows of both folds.
    double label = 0;
  };

  /// Returns whether the column leaves only a small share of the constant's loss, beyond doubt.
  [[nodiscard]] bool is_predicted_by(std::span<const double> values, bool is_ordered) const {
    // Correlated measurements explain much of a quantity, so its bound is stricter.
    const double share_max = has_classes_ ? 0.07 : 0.01;
    std::vector<Observation> missing;
    std::vector<Observation> present;
    for (std::size_t n = 0; n < values.size(); ++n) {
      const bool is_missing = std::isnan(values[n]);
      (is_missing ? missing : present)
          .push_back({is_missing ? 0 : values[n], labels_[n], sample_[n].fold});
    }
    std::vector<double> losses;
    for (std::vector<Observation>* const rows : {&missing, &present}) {
      std::ranges::sort(
          *rows, {}, [](const Observation& row) { return std::pair(row.value, row.label); });
      add_losses(*rows, false, is_ordered, losses);
      add_losses(*rows, true, is_ordered, losses);
    }
    std::ranges::sort(losses);
    losses.resize(losses.size() - exceptions_);
    const double sum = std::accumulate(losses.begin(), losses.end(), 0.0);
    const double variance = std::inner_product(losses.begin(), losses.end(), losses.begin(), 0.0) -
                            sum * sum / static_cast<double>(losses.size());
    constexpr double kErrorsOfConstantMin = 8;
    return baseline_ >= kErrorsOfConstantMin &&
           sum + 2 * std::sqrt(std::max(0.0, variance)) <= share_max * baseline_;
  }

  [[nodiscard]] double loss(double label, double predicted) const {
    return has_classes_ ? static_cast<double>(label != predicted)
                        : (label - predicted) * (label - predicted);
  }

  /// Returns the mode of classes, or the mean of ranks. Equal labels must be adjacent.
  [[nodiscard]] double typical_label(std::span<const double> labels) const {
    double sum = 0;
    double mode = 0;
    for (std::size_t n = 0, run = 0, longest = 0; n < labels.size(); ++n) {
      sum += labels[n];
      run = n > 0 && labels[n] == labels[n - 1] ? run + 1 : 1;
      mode = run > longest ? labels[n] : mode;
      longest = std::max(longest, run);
    }
    return has_classes_ || labels.empty() ? mode : sum / static_cast<double>(labels.size());
  }

  /// Predicts the sorted `rows` of `fold` from those of the other fold.
  void add_losses(std::span<const Observation> rows,
                  bool fold,
                  bool is_ordered,
                  std::vector<double>& losses) const {
    std::vector<Knot> knots;
    std::vector<double> labels;
    for (std::size_t first = 0, end = 0; first < rows.size(); first = end) {
      const std::size_t before = labels.size();
      for (; end < rows.size() && rows[end].value == rows[first].value; ++end) {
        if (rows[end].fold != fold) {
          labels.push_back(rows[end].label);
        }
      }
      if (labels.size() > before) {
        knots.push_back({rows[first].value,
                         static_cast<double>(first + end - 1) / 2,
                         typical_label(std::span(labels).subspan(before))});
      }
    }
    double of_unseen = constant_;
    if (!is_ordered && !labels.empty()) {
      std::ranges::sort(labels);
      of_unseen = typical_label(labels);
    }
    for (std::size_t n = 0, next = 0; n < rows.size(); ++n) {
      while (next < knots.size() && knots[next].value < rows[n].value) {
        ++next;
      }
      if (rows[n].fold == fold) {
        const double predicted =
            next < knots.size() && knots[next].value == rows[n].value ? knots[next].label
            : is_ordered && !knots.empty() ? between(knots, next, static_cast<double>(n))
                                           : of_unseen;
        losses.push_back(loss(rows[n].label, predicted));
      }
    }
  }

  /// Interpolates a rank, or takes the nearer class, at a `position` before the knot `next`.
  [[nodiscard]] double between(std::span<const Knot> knots,
                               std::size_t next,
                               double position) const {
    if (next == 0 || next == knots.size()) {
      return next == 0 ? knots.front().label : knots.back().label;
    }
    const Knot& left = knots[next - 1];
    const Knot& right = knots[next];
    const double share = (position - left.position) / (right.position - left.position);
    return std::lerp(left.label, right.label, has_classes_ ? std::round(share) : share);
  }

  std::span<const FoldedRow> sample_;
  std::vector<double> labels_;
  bool has_classes_;
  double constant_ = 0;
  double baseline_ = 0;         // The summed loss of the constant.
  std::size_t exceptions_ = 0;  // How many of the largest losses are ignored.
};

/// Returns leakage_sample() of a bounded number of rows, because it takes memory for every row.
std::vector<FoldedRow> bounded_leakage_sample(const Table& table, const Schema& schema) {
  constexpr std::size_t kRowsMax = 1U << 17U;  // Training plans with at most so many.
  if (table.rows() <= kRowsMax) {
    return leakage_sample(table, schema);
  }
  const std::size_t step = table.rows() / (kRowsMax / 4);
  std::vector<std::uint32_t> rows(table.rows() / step);
  for (std::size_t n = 0; n < rows.size(); ++n) {
    rows[n] = static_cast<std::uint32_t>(n * step + n % step);  // Labels may alternate.
  }
  std::vector<FoldedRow> sample = leakage_sample(select_rows(table, rows), schema);
  for (FoldedRow& sampled : sample) {
    sampled.row = rows[sampled.row];
  }
  return sample;
}

/// Returns a test for each of the first labels, or none if the sample is too small.
std::vector<SingleColumnTest> tests_of_labels(const Table& table,
                                              const Schema& schema,
                                              std::span<const FoldedRow> sample) {
  constexpr std::size_t kRowsMin = 16;
  constexpr std::size_t kTargetsMax = 8;
  std::vector<SingleColumnTest> tests;
  for (const std::size_t n :
       schema.targets | std::views::take(sample.size() < kRowsMin ? 0 : kTargetsMax)) {
    std::vector<double> labels =
        sampled_values(table.columns[n], {}, sample, !schema.has_classes());
    if (!schema.has_classes()) {
      convert_to_ranks(labels);
    }
    tests.emplace_back(sample, std::move(labels), schema.has_classes());
  }
  return tests;
}

bool fails_any(std::span<const SingleColumnTest> tests,
               std::span<const double> values,
               bool is_ordered) {
  return std::ranges::any_of(
      tests, [&](const SingleColumnTest& test) { return test.is_leak(values, is_ordered); });
}

}  // namespace

std::vector<std::size_t> find_leaking_columns(const Table& table, const Schema& schema) {
  const std::vector<FoldedRow> sample = bounded_leakage_sample(table, schema);
  const std::vector<SingleColumnTest> tests = tests_of_labels(table, schema, sample);
  std::vector<std::size_t> leaking;
  for (std::size_t n = 0; n < table.columns.size(); ++n) {
    if (schema.is_feature(n)) {
      const ColumnSummary& summary = schema.columns[n];
      const bool is_ordered =
          summary.type != ColumnType::kCategory && !needs_embedding(summary.type);
      if (fails_any(
              tests, sampled_values(table.columns[n], summary, sample, is_ordered), is_ordered)) {
        leaking.push_back(n);
      }
    }
  }
  return leaking;
}

std::vector<std::size_t> find_leaking_values(const Table& table,
                                             const Schema& schema,
                                             std::size_t count,
                                             const ValuesOfRows& values_of) {
  const std::vector<FoldedRow> sample = bounded_leakage_sample(table, schema);
  const std::vector<SingleColumnTest> tests = tests_of_labels(table, schema, sample);
  std::vector<std::uint32_t> rows(sample.size());
  std::ranges::transform(sample, rows.begin(), &FoldedRow::row);
  std::vector<std::size_t> leaking;
  for (std::size_t n = 0; n < count; ++n) {
    if (fails_any(tests, values_of(n, rows), /*is_ordered=*/true)) {
      leaking.push_back(n);
    }
  }
  return leaking;
}

}  // namespace gradmill::table
