// A shard: one partition of a dataset's rows.
#pragma once

#include <cstddef>
#include <cstdint>
#include <variant>
#include <vector>

#include "base/blob.h"

namespace gradmill::ml {

/// A partition of a dataset, held in memory. Features are row-major [rows, features]. They are
/// stored as bytes if all are integers in 0..255, and as floats otherwise. Each row has either a
/// class label or regression targets.
struct Shard {
  std::uint32_t rows = 0;
  std::uint32_t features = 0;
  std::uint32_t classes = 0;       ///< The largest label in this shard plus 1; 0 for regression.
  std::uint32_t target_count = 0;  ///< Regression targets per row; 0 for classification.
  std::variant<std::vector<std::uint8_t>, std::vector<float>> values;
  std::vector<std::uint16_t> labels{};  ///< Class labels, [rows]; empty for regression.
  std::vector<double> targets{};        ///< Regression targets, [rows, target_count], or empty.
  /// Positive sample weights, [rows]. Training draws rows in proportion to their weights. If empty,
  /// rows are weighted equally.
  std::vector<float> weights{};
  /// Each row's block, in [0, 2 * folds), or empty for row % (2 * folds). A row's cross-validation
  /// fold is block % folds. Blocks are also the inner folds of target statistics. In a temporal
  /// job, 2 * folds is added for the latest rows, which a backtest holds out; see FitSpec::fold.
  std::vector<std::uint8_t> blocks{};

  /// Returns one feature value as a float, regardless of the storage type.
  [[nodiscard]] float value(std::size_t row, std::size_t column) const {
    const std::size_t index = row * features + column;
    if (const auto* bytes = std::get_if<std::vector<std::uint8_t>>(&values)) {
      return static_cast<float>((*bytes)[index]);
    }
    return std::get<std::vector<float>>(values)[index];
  }
};

/// A shard that references its feature matrix instead of owning it. The matrix must outlive this
/// object. Labels, targets and weights are small and are copied.
struct BorrowedShard {
  using Values = std::variant<const std::uint8_t*, const float*>;

  BorrowedShard(const Shard& shard, Values lent)
      : rows(shard.rows),
        features(shard.features),
        classes(shard.classes),
        target_count(shard.target_count),
        values(lent),
        labels(shard.labels),
        targets(shard.targets),
        weights(shard.weights),
        blocks(shard.blocks) {}
  // NOLINTNEXTLINE(google-explicit-constructor): implicit, like string to string_view
  BorrowedShard(const Shard& shard)
      : BorrowedShard(
            shard, std::visit([](const auto& own) { return Values(own.data()); }, shard.values)) {}

  std::uint32_t rows;
  std::uint32_t features;
  std::uint32_t classes;
  std::uint32_t target_count;
  Values values;
  std::vector<std::uint16_t> labels;
  std::vector<double> targets;
  std::vector<float> weights;
  std::vector<std::uint8_t> blocks{};
  SharedBytes owner{};  ///< If set, keeps `values` alive, so that training need not copy them.
  SharedBytes cross_inputs{};  ///< Floats, [rows, inputs], or null; see cross_fitted_inputs().
};

/// Returns whether a fit with this FitSpec::fold holds out the rows of `block`.
[[nodiscard]] constexpr bool is_held_out(std::uint32_t block,
                                         std::uint32_t fold,
                                         std::uint32_t folds) {
  return fold < folds ? block % folds == fold : block >= 2 * folds;
}

}  // namespace gradmill::ml
