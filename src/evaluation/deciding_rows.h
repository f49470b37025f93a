// Rows that alone would decide which of two models of amounts has the lower error, as one with a
// code for a gap does.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

namespace gradmill::evaluation {

/// Places of rows, ascending.
struct DecidingRows {
  /// They are to count for neither model, since they would decide against the holder or by chance.
  std::vector<std::size_t> left_out;
  /// They are to count, though the challenger is far off: it must not win by being spared them.
  std::vector<std::size_t> against_challenger;
  /// They are to count, though the holder alone is far off: so many may be what is new in the data.
  std::vector<std::size_t> against_holder;
};

/// Whether a comparison can do without `some` of `all` rows.
[[nodiscard]] constexpr bool are_a_few(std::size_t some, std::size_t all) {
  return some <= 1 + all / 20;
}

/// `holder` and `challenger` have, for the same rows, by how much each model misses: infinity where
/// it has no answer. A model is far off in some rows, a quarter at most, if it misses them by ten
/// times more than all others, and than `deviation`, that of the amounts it learned (0: unknown).
[[nodiscard]] DecidingRows deciding_rows(std::span<const double> holder,
                                         std::span<const double> challenger,
                                         double deviation);

}  // namespace gradmill::evaluation
