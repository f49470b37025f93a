// Crosses: combinations of columns, whose cells get target statistics (Micci-Barreca 2001, and the
// feature combinations of Prokhorenkova et al. 2018).
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <tuple>
#include <vector>

#include "base/fields.h"

namespace gradmill::ml {

/// Target statistics take one input per class or target, so they suit only this many.
inline constexpr std::uint32_t kCrossLabelsMax = 8;
inline constexpr std::size_t kCrossKeysMax = 4;
/// The limit on the product of the levels of a cross's keys.
inline constexpr std::uint64_t kCellNumbersMax = std::uint64_t{1} << 55U;
/// The cell of a row that has an unknown id.
inline constexpr std::uint64_t kNoCell = UINT64_MAX;

enum class KeyKind : std::uint8_t {
  kId,    ///< The value is an id from 1; see InputField::id_of().
  kBins,  ///< The level is the number of thresholds that the value has reached.
  /// The value and the next are the two triangle waves of a date. The level is the interval of
  /// their period, such as the hour of the day.
  kPhase,
};

constexpr std::array<std::string_view, 3> enum_names(KeyKind /*tag*/) {
  return {"id", "bins", "phase"};
}

/// Divides compact rows into levels by one of their values.
struct CrossKey {
  /// Keeps a time on the boundary of two intervals in the later one, despite rounding.
  static constexpr float kPhaseMargin = 1e-3F;

  KeyKind kind = KeyKind::kId;
  std::uint32_t position = 0;  ///< Of the value in a row.
  std::uint32_t levels = 1;
  std::vector<float> thresholds{};  ///< For kBins: `levels` - 1 ascending numbers.

  /// Returns a number below `levels`. That of an unknown id is 0.
  [[nodiscard]] std::uint32_t level_of(const float* row) const;

  friend bool operator==(const CrossKey&, const CrossKey&) = default;
};

auto as_tuple(MaybeConst<CrossKey> auto& key) {
  return std::tie(key.kind, key.position, key.levels, key.thresholds);
}

/// Returns a row's cell: the number whose digits are the levels of `keys`, or kNoCell.
[[nodiscard]] std::uint64_t cell_of(std::span<const CrossKey> keys, const float* row);

/// Throws Error(kInvalidInput) unless cell_of() can apply untrusted `keys` to rows of this width.
void check_keys(std::span<const CrossKey> keys, std::uint32_t row_width);

/// One to four keys. A cross with one key has the statistics of a single column.
struct Cross {
  std::vector<CrossKey> keys{};
  double prior_rows = 2;  ///< A cell's mean is shrunk as if it had this many more average rows.
};

auto as_tuple(MaybeConst<Cross> auto& cross) { return std::tie(cross.keys, cross.prior_rows); }

/// Turns a row's label into an integer, so that sums are exact and independent of their order.
struct LabelColumn {
  double center = 0;  ///< A target y becomes asinh((y - center) / scale), which tames long tails.
  double scale = 1;
  double mean = 0;  ///< Of the integers, as far as planning has seen them.

  [[nodiscard]] std::int64_t integer_of(double target) const;
};

/// How a job computes the target statistics of its rows.
///
/// Rows are divided into strata, and a row's statistics never come from its own. The strata are
/// subdivisions of the cross-validation folds or, if there are `periods`, the periods.
struct CrossPlan {
  std::vector<Cross> crosses{};
  std::uint32_t row_width = 0;
  /// One per target or class. Of two classes, only the second has a column.
  std::vector<LabelColumn> labels{};
  double weight_unit = 0;   ///< The sample weight that counts as one row, or 0 without weights.
  std::uint32_t folds = 1;  ///< See Shard::blocks.
  /// The bins of a time column. If set, a row's statistics come from earlier bins only.
  std::optional<CrossKey> periods{};
  /// A cross with several keys keeps at most this many cells: those with the most rows.
  std::uint64_t cells_max = 0;

  /// Returns the inputs of each cross: the mean of each label column, and the logarithm of the
  /// rows.
  [[nodiscard]] std::uint32_t inputs_per_cross() const {
    return static_cast<std::uint32_t>(labels.size() + 1);
  }
  /// Returns a plan with only `count` crosses, from `first` on.
  [[nodiscard]] CrossPlan slice(std::size_t first, std::size_t count) const;
  /// Throws Error(kInvalidInput) if a value is out of range.
  void check() const;
};

auto as_tuple(MaybeConst<CrossPlan> auto& plan) {
  return std::tie(plan.crosses,
                  plan.row_width,
                  plan.labels,
                  plan.weight_unit,
                  plan.folds,
                  plan.periods,
                  plan.cells_max);
}

}  // namespace gradmill::ml
