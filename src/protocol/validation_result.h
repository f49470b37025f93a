// What validating a round gave.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

namespace gradmill {

/// No error if the round's job does without. One that is not finite says that the training
/// diverged.
struct ValidationResult {
  std::optional<double> error;
  double seconds = 0;
  std::uint64_t rows_left_out = 0;  ///< Whose amounts, said or true, are too large for the model.
  std::optional<double> cost{};     ///< By the job's metric, if it names one; see Metric::cost().

  /// The lower, the better the round, which must have an error. The rows that are left out are the
  /// hardest, so that a round that leaves out more of them is never better.
  [[nodiscard]] std::pair<std::uint64_t, double> rank() const {
    return {rows_left_out, cost.value_or(*error)};
  }
};

}  // namespace gradmill
