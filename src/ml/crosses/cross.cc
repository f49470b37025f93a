#include "ml/crosses/cross.h"

#include <algorithm>
#include <cmath>

#include "base/error.h"
#include "ml/numerics/bin_thresholds.h"
#include "ml/numerics/exact_math.h"
#include "ml/topology.h"
#include "ml/training_config.h"

namespace gradmill::ml {
namespace {

constexpr const char* kInvalidCross = "a cross of columns is malformed";

bool is_valid_key(const CrossKey& key, std::uint32_t row_width) {
  constexpr std::uint32_t kLevelsMax = 1U << 24U;  // Floats hold larger numbers inexactly.
  const auto is_finite = [](float value) { return std::isfinite(value); };
  return key.kind <= KeyKind::kPhase && key.levels > 0 && key.levels <= kLevelsMax &&
         std::uint64_t{key.position} + (key.kind == KeyKind::kPhase ? 1 : 0) < row_width &&
         key.thresholds.size() == (key.kind == KeyKind::kBins ? key.levels - 1 : 0) &&
         std::ranges::all_of(key.thresholds, is_finite) && std::ranges::is_sorted(key.thresholds);
}

}  // namespace

std::uint32_t CrossKey::level_of(const float* row) const {
  const float value = row[position];
  if (kind == KeyKind::kBins) {
    return bin_of(thresholds, value);
  }
  const auto count = static_cast<float>(levels);
  // The first wave falls from 1 to -1 while the second is negative, and then rises again.
  const float level =
      kind == KeyKind::kId
          ? value
          : (row[position + 1] <= 0 ? 1 - value : 3 + value) * (count / 4) + kPhaseMargin;
  return level >= 0 && level < count ? static_cast<std::uint32_t>(level) : 0;
}

std::uint64_t cell_of(std::span<const CrossKey> keys, const float* row) {
  std::uint64_t cell = 0;
  for (const CrossKey& key : keys) {
    const std::uint32_t level = key.level_of(row);
    if (level == 0 && key.kind == KeyKind::kId) {
      return kNoCell;
    }
    cell = cell * key.levels + level;
  }
  return cell;
}

void check_keys(std::span<const CrossKey> keys, std::uint32_t row_width) {
  require_input(!keys.empty() && keys.size() <= kCrossKeysMax, kInvalidCross);
  std::uint64_t room = kCellNumbersMax;
  for (const CrossKey& key : keys) {
    require_input(is_valid_key(key, row_width) && key.levels <= room, kInvalidCross);
    room /= key.levels;
  }
}

std::int64_t LabelColumn::integer_of(double target) const {
  constexpr double kStepsPerUnit = 256;
  const double z = (target - center) / scale;
  const double size = std::abs(z) < 1e6 ? std::abs(z) : 1e6;
  const double steps = kStepsPerUnit * exact_log(size + std::sqrt(1 + size * size));
  return std::llround(z < 0 ? -steps : steps);
}

CrossPlan CrossPlan::slice(std::size_t first, std::size_t count) const {
  require_input(first <= crosses.size() && count <= crosses.size() - first, kInvalidCross);
  const auto kept = std::span(crosses).subspan(first, count);
  return {{kept.begin(), kept.end()}, row_width, labels, weight_unit, folds, periods, cells_max};
}

void CrossPlan::check() const {
  constexpr std::uint32_t kPeriodsMax = 64;
  require_input(!labels.empty() && labels.size() <= kCrossLabelsMax && folds > 0 &&
                    folds <= kMembersMax && weight_unit >= 0 &&
                    crosses.size() * inputs_per_cross() <= kUnitsMax,
                kInvalidCross);
  for (const Cross& cross : crosses) {
    check_keys(cross.keys, row_width);
    require_input(cross.prior_rows >= 0.01 && cross.prior_rows <= 1e9, kInvalidCross);
  }
  for (const LabelColumn& column : labels) {
    require_input(std::abs(column.mean) <= 1e9, kInvalidCross);
  }
  if (periods) {
    check_keys({&*periods, 1}, row_width);
    require_input(periods->levels <= kPeriodsMax, kInvalidCross);
  }
}

}  // namespace gradmill::ml
