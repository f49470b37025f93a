#include "model/explanation/shapley.h"

#include <algorithm>
#include <bit>
#include <vector>

#include <fmt/core.h>

#include "base/error.h"
#include "ml/threads/parallel.h"
#include "model/explanation/row_mixer.h"
#include "model/explanation/sampling.h"

namespace gradmill::model {
namespace {

constexpr std::size_t kExactShapleyColumnsMax = 8;

/// The cooperative game against one background row: a column that joins the coalition takes its
/// value from `row` instead of `background`. Shapley values are linear in the game, so those for a
/// set of background rows are the mean over these games.
struct ShapleyGame {
  const RowMixer& mixer;
  std::uint32_t row = 0;
  std::uint32_t background = 0;
  std::size_t outputs = 0;

  /// Returns the Shapley values [columns, outputs], from all coalitions.
  [[nodiscard]] OutputMatrix exact() const {
    const std::size_t columns = mixer.columns().size();
    const auto bit = [](std::size_t column) { return std::size_t{1} << column; };
    const OutputMatrix worth =
        mixer.outputs(bit(columns), [&](std::size_t coalition, std::size_t column) {
          return (coalition & bit(column)) != 0 ? row : background;
        });
    // A coalition of s out of n columns has the weight s! (n - s - 1)! / n!.
    std::vector<double> weights = {1 / static_cast<double>(columns)};
    for (std::size_t s = 1; s < columns; ++s) {
      weights.push_back(weights.back() * static_cast<double>(s) / static_cast<double>(columns - s));
    }
    OutputMatrix values(columns, std::vector<double>(outputs));
    for (std::size_t column = 0; column < columns; ++column) {
      for (std::size_t coalition = 0; coalition < worth.size(); ++coalition) {
        if ((coalition & bit(column)) != 0) {
          continue;
        }
        const double weight = weights[static_cast<std::size_t>(std::popcount(coalition))];
        for (std::size_t k = 0; k < outputs; ++k) {
          values[column][k] += weight * (worth[coalition | bit(column)][k] - worth[coalition][k]);
        }
      }
    }
    return values;
  }

  /// Returns an unbiased estimate of exact(), from one random order and its reverse.
  [[nodiscard]] OutputMatrix sampled(ml::SplitMix64 random) const {
    const std::size_t columns = mixer.columns().size();
    const Rows ranks = random_sample(rows_from(0, columns), columns, random);
    // The columns join one by one and then leave in the same order, which is equivalent to joining
    // in the reverse order.
    const OutputMatrix worth =
        mixer.outputs(2 * columns + 1, [&](std::size_t step, std::size_t column) {
          return step > ranks[column] && step <= columns + ranks[column] ? row : background;
        });
    OutputMatrix values(columns, std::vector<double>(outputs));
    for (std::size_t column = 0; column < columns; ++column) {
      const std::size_t joins = ranks[column];
      const std::size_t leaves = columns + joins;
      for (std::size_t k = 0; k < outputs; ++k) {
        const double gained = worth[joins + 1][k] - worth[joins][k];
        const double lost = worth[leaves][k] - worth[leaves + 1][k];
        values[column][k] = (gained + lost) / 2;
      }
    }
    return values;
  }
};

/// Returns the mean prediction for the non-empty `rows`.
std::vector<double> mean_outputs(const RowMixer& mixer, const Rows& rows) {
  return mixer.mean_outputs(rows.size(),
                            [&](std::size_t n, std::size_t /*column*/) { return rows[n]; });
}

/// Adds the mean over `games` to `estimates` [columns, outputs], as one repeat.
void add_mean_over_games(const std::vector<OutputMatrix>& games,
                         std::vector<std::vector<RepeatedEstimate>>& estimates) {
  for (std::size_t column = 0; column < estimates.size(); ++column) {
    for (std::size_t k = 0; k < estimates[column].size(); ++k) {
      double sum = 0;
      for (const OutputMatrix& game : games) {
        sum += game[column][k];
      }
      estimates[column][k].add(sum / static_cast<double>(games.size()));
    }
  }
}

void check_explained_row(const table::Table& table, const Rows& incomplete, std::size_t row) {
  if (row >= table.rows()) {
    throw invalid_input(
        fmt::format("the row to explain is out of range; the table has {} rows", table.rows()));
  }
  if (std::ranges::binary_search(incomplete, row)) {
    throw invalid_input("the row to explain is malformed or lacks a required value");
  }
  if (table.rows() - incomplete.size() < 2) {
    throw invalid_input(
        "Shapley values compare a row with the other rows of its table; add typical rows with "
        "the same columns");
  }
}

}  // namespace

ShapleyResult shapley_values(const Model& model,
                             const table::Table& table,
                             const Rows& incomplete,
                             std::size_t row,
                             const ShapleyOptions& options,
                             const PredictOptions& run) {
  check_sampling(options.repeats, options.sample_rows);
  check_explained_row(table, incomplete, row);
  const auto explained = static_cast<std::uint32_t>(row);
  const RowMixer mixer(model, table, run.stop);
  ml::SplitMix64 random(options.seed);
  const Rows background = random_sample(
      rows_except(rows_from(0, table.rows()), incomplete), options.sample_rows, random);
  ShapleyResult result{.prediction = mean_outputs(mixer, {explained}),
                       .base_values = mean_outputs(mixer, background),
                       .background_rows = background.size(),
                       .is_exact = mixer.columns().size() <= kExactShapleyColumnsMax};

  const std::size_t outputs = result.prediction.size();
  std::vector<std::vector<RepeatedEstimate>> estimates(mixer.columns().size(),
                                                       std::vector<RepeatedEstimate>(outputs));
  for (std::size_t repeat = 0; repeat < (result.is_exact ? 1 : options.repeats); ++repeat) {
    const std::uint64_t key = random.next();
    std::vector<OutputMatrix> games(background.size());
    ml::coarse_parallel_for(games.size(), run.threads, [&](std::size_t n, int /*worker*/) {
      const ShapleyGame game{mixer, explained, background[n], outputs};
      games[n] = result.is_exact ? game.exact() : game.sampled(ml::SplitMix64(key ^ n));
    });
    add_mean_over_games(games, estimates);
  }

  for (std::size_t n = 0; n < estimates.size(); ++n) {
    const table::Column& column = *mixer.columns()[n];
    ColumnContribution& share = result.columns.emplace_back();
    share.column = column.name;
    share.value = column.format_cell(column.cells[row]);
    for (const RepeatedEstimate& estimate : estimates[n]) {
      share.contributions.push_back(estimate.mean());
      share.standard_errors.push_back(estimate.standard_error());
    }
  }
  return result;
}

}  // namespace gradmill::model
