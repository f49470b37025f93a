// Summarises how items were changed to fit a pretrained network.
#pragma once

#include <array>
#include <cstdint>

#include "base/diagnostic.h"
#include "protocol/prediction.h"

namespace gradmill {

/// Counts each RowWarning. Not thread-safe.
class RowWarnings {
 public:
  RowWarnings() = default;
  explicit RowWarnings(const PredictionsView& predictions) { add(predictions); }

  void add(const PredictionsView& predictions);
  /// Counts a row, given its last value; see PredictionLayout::has_warnings. Any value that is not
  /// a RowWarning, such as the NaN of an error, means no warning.
  void add(float code);

  /// Returns `earlier`, followed by a diagnostic for each kind of warning that has occurred.
  [[nodiscard]] Diagnostics appended_to(Diagnostics earlier) const;

 private:
  std::array<std::uint64_t, kRowWarningCount> counts_{};
  std::uint64_t rows_ = 0;
};

}  // namespace gradmill
