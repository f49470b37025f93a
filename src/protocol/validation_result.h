// The result of validating a round.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace gradmill {

/// `error` is empty if the round was not validated, and not finite if training diverged.
struct ValidationResult {
  std::optional<double> error;
  double seconds = 0;
  std::uint64_t rows_left_out = 0;  ///< Rows whose target or prediction is too large for the model.
  std::optional<double> cost{};     ///< Metric::cost() of the job's metric, if it has one.
  std::optional<double> score{};    ///< The value of that metric.
  std::string leaderboard{};        ///< The encoded, provisional leaderboard of an ensemble.

  /// Orders validated rounds; lower is better. Skipped rows are the hardest ones, so a round that
  /// skips more of them never ranks better.
  [[nodiscard]] std::pair<std::uint64_t, double> rank() const {
    return {rows_left_out, cost.value_or(*error)};
  }
};

}  // namespace gradmill
