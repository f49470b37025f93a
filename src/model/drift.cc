#include "model/drift.h"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <optional>
#include <utility>

#include <fmt/core.h>

#include "base/formats/text.h"

namespace gradmill::model {
namespace {

using Histogram = InputCounts::Column;

double total_of(const Histogram& counts) {
  return static_cast<double>(std::reduce(counts.begin(), counts.end()));
}

double psi_term(double expected, double actual) {
  constexpr double kShareMin = 0.001;
  expected = std::max(expected, kShareMin);
  actual = std::max(actual, kShareMin);
  return actual == expected ? 0 : (actual - expected) * std::log(actual / expected);
}

/// Tests whether two histograms come from one distribution, at a level of about 1e-6. A server
/// repeats the test for every column and every window.
bool differs_significantly(const Histogram& first, const Histogram& second) {
  constexpr double kChiSquareMin = 50;
  const double first_share = total_of(first) / (total_of(first) + total_of(second));
  const auto term = [](std::uint64_t count, double expected) {
    return count > 0
               ? 2 * static_cast<double>(count) * std::log(static_cast<double>(count) / expected)
               : 0;
  };
  double g = 0;
  for (std::size_t kind = 0; kind < first.size(); ++kind) {
    const double both = static_cast<double>(first[kind]) + static_cast<double>(second[kind]);
    g += term(first[kind], both * first_share) + term(second[kind], both * (1 - first_share));
  }
  return g > kChiSquareMin;
}

/// Moves `count` unknown values to the bins that the infrequent categories share.
void spread_unknown(const ColumnProfile& usual, std::uint64_t count, Histogram& counts) {
  counts[InputCounts::kUnknown] -= count;
  for (std::size_t bin = 0; bin < usual.shared_bins(); ++bin) {
    counts[counts.size() - 1 - bin] += (count + bin) / usual.shared_bins();
  }
}

/// How a histogram has drifted.
struct Drift {
  double psi = 0;
  std::size_t kind = 0;  ///< The bin that contributes most among those that have grown.
  double expected = 0;   ///< Its share in training.
  double actual = 0;
};

std::optional<Drift> find_drift(const ColumnProfile& usual,
                                const Histogram& expected,
                                Histogram actual) {
  // A few rows often have one customer or one day in common, which is no drift.
  constexpr double kRowsOfShiftMin = 100;
  constexpr double kPsiMin = 0.25;
  const double rows = total_of(actual);
  const bool has_unusual_values = std::any_of(actual.begin(),
                                              actual.begin() + InputCounts::kFirstBin,
                                              [](auto count) { return count > 0; });
  if ((rows < kRowsOfShiftMin && !has_unusual_values) || total_of(expected) == 0) {
    return std::nullopt;
  }
  // The rare categories of the training rows stand for as many new ones.
  const auto foreseen = std::min(
      actual[InputCounts::kUnknown],
      static_cast<std::uint64_t>(usual.unseen > 0 ? 2 * std::min(usual.unseen, 1.0) * rows : 0));
  Histogram reference = expected;
  if (foreseen > 0) {
    spread_unknown(usual, foreseen, actual);
    spread_unknown(usual, reference[InputCounts::kUnknown], reference);
  }
  Drift drift = {population_stability_index(reference, actual)};
  if (drift.psi <= kPsiMin || !differs_significantly(reference, actual)) {
    return std::nullopt;
  }
  const double reference_rows = total_of(reference);
  double largest_term = 0;
  for (std::size_t kind = 0; kind < actual.size(); ++kind) {
    const Drift own = {drift.psi,
                       kind,
                       static_cast<double>(reference[kind]) / reference_rows,
                       static_cast<double>(actual[kind]) / rows};
    if (const double term = own.actual > own.expected ? psi_term(own.expected, own.actual) : 0;
        term > largest_term) {
      largest_term = term;
      drift = own;
    }
  }
  return rows < kRowsOfShiftMin && drift.kind >= InputCounts::kFirstBin ? std::nullopt
                                                                        : std::optional(drift);
}

/// Completes "the values are".
std::string describe_bin(const ColumnProfile& usual, std::size_t kind) {
  if (kind < InputCounts::kFirstBin) {
    return kind == InputCounts::kMissing ? "missing"
           : kind == InputCounts::kUnknown
               ? "unknown categories"
               : fmt::format("{} the training range of {:.7g} to {:.7g}",
                             kind == InputCounts::kBelow ? "below" : "above",
                             usual.minimum,
                             usual.maximum);
  }
  const std::size_t bin = kind - InputCounts::kFirstBin;
  if (!usual.category_names.empty()) {
    return bin < usual.category_names.size() && !usual.category_names[bin].empty()
               ? formats::in_quotes(usual.category_names[bin])
               : "among a few infrequent categories";
  }
  const std::vector<float>& edges = usual.edges;
  return edges.empty() ? "usual"
         : bin == 0    ? fmt::format("below {:.5g}", edges.front())
         : bin >= edges.size()
             ? fmt::format("above {:.5g}", edges.back())
             : fmt::format("between {:.5g} and {:.5g}", edges[bin - 1], edges[bin]);
}

/// `subject` is a plural, such as "recent values".
std::string describe_drift(const ColumnProfile& usual,
                           const Drift& drift,
                           const std::string& subject) {
  const std::string finding = fmt::format(
      "{:.0f}% of the {} are {}", 100 * drift.actual, subject, describe_bin(usual, drift.kind));
  return drift.kind == InputCounts::kBelow || drift.kind == InputCounts::kAbove
             ? finding
             : fmt::format("{}, against {:.0f}% in training (PSI {:.2f})",
                           finding,
                           100 * drift.expected,
                           drift.psi);
}

Diagnostic column_drift_warning(const ColumnProfile& usual,
                                const Drift& drift,
                                std::string_view adjective) {
  constexpr auto kByKind = std::to_array<std::array<const char*, 2>>(
      {{"missing_values", "check the source of the column"},
       {"unseen_values", "check their spelling, or retrain with such rows"},
       {"out_of_range", "check the unit, or retrain with such rows"},
       {"out_of_range", "check the unit, or retrain with such rows"},
       {"input_drift", "check the source of the column, or retrain on recent rows"}});
  const auto [code, advice] = kByKind[std::min(drift.kind, kByKind.size() - 1)];
  return {.code = code,
          .column = usual.name,
          .message = fmt::format("column {}: {}; {}",
                                 formats::in_quotes(usual.name),
                                 describe_drift(usual, drift, std::string(adjective) + "values"),
                                 advice)};
}

}  // namespace

double population_stability_index(const Histogram& expected, const Histogram& actual) {
  const double expected_rows = total_of(expected);
  const double actual_rows = total_of(actual);
  double psi = 0;
  for (std::size_t kind = 0; kind < expected.size(); ++kind) {
    psi += psi_term(static_cast<double>(expected[kind]) / expected_rows,
                    static_cast<double>(actual[kind]) / actual_rows);
  }
  return psi;
}

void add_drift_warnings(const TrainingProfile& training,
                        const InputCounts& actual,
                        std::string_view adjective,
                        Diagnostics& warnings) {
  if (actual.columns.size() != training.columns.size()) {
    return;
  }
  std::vector<std::pair<Drift, const ColumnProfile*>> found;
  for (std::size_t k = 0; k < actual.columns.size(); ++k) {
    const ColumnProfile& usual = training.columns[k];
    if (const std::optional<Drift> drift =
            find_drift(usual, training.counts.columns[k], actual.columns[k]);
        drift && !std::ranges::contains(warnings, usual.name, &Diagnostic::column)) {
      found.emplace_back(*drift, &usual);
    }
  }
  std::ranges::stable_sort(
      found, std::greater(), [](const auto& entry) { return entry.first.psi; });
  for (const auto& [drift, usual] : found) {
    if (warnings.size() < kInputWarningsMax) {
      warnings.push_back(column_drift_warning(*usual, drift, adjective));
    }
  }
}

void add_prediction_drift_warning(const TrainingProfile& training,
                                  const Histogram& actual,
                                  std::string_view adjective,
                                  Diagnostics& warnings) {
  if (const std::optional<Drift> drift =
          find_drift(training.prediction, training.predictions, actual)) {
    warnings.push_back(
        {.code = "prediction_drift",
         .message =
             describe_drift(training.prediction, *drift, std::string(adjective) + "predictions") +
             "; check the inputs, and evaluate the model on recent rows"});
  }
}

}  // namespace gradmill::model
