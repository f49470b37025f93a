// Rows of a data set: what a CSV file holds and what a shard blob carries.
#pragma once

#include <cstddef>
#include <cstdint>
#include <variant>
#include <vector>

namespace gradmill::ml {

/// A shard in memory. Features are row-major [rows, features], as bytes where all of them are
/// integers in 0..255, else as float. A row has a label, below `classes`, or `amounts` targets.
struct Shard {
  std::uint32_t rows = 0;
  std::uint32_t features = 0;
  std::uint32_t classes = 0;  ///< Largest label of this shard + 1; 0 where there are none.
  std::uint32_t amounts = 0;  ///< Targets of a row; 0 where rows have labels.
  std::variant<std::vector<std::uint8_t>, std::vector<float>> values;
  std::vector<std::uint16_t> labels{};  ///< [rows], or none.
  std::vector<double> targets{};        ///< [rows, amounts], or none.
  /// [rows], each above 0: how often training draws a row beside the others. None: all alike.
  std::vector<float> weights{};

  /// Feature `column` of row `row`, whatever the element type.
  [[nodiscard]] float value(std::size_t row, std::size_t column) const {
    const std::size_t index = row * features + column;
    if (const auto* bytes = std::get_if<std::vector<std::uint8_t>>(&values)) {
      return static_cast<float>((*bytes)[index]);
    }
    return std::get<std::vector<float>>(values)[index];
  }
};

/// A shard whose features, which are nearly all of it, stay where they are: their owner must
/// outlive it.
struct BorrowedShard {
  using Values = std::variant<const std::uint8_t*, const float*>;

  BorrowedShard(const Shard& shard, Values lent)
      : rows(shard.rows),
        features(shard.features),
        classes(shard.classes),
        amounts(shard.amounts),
        values(lent),
        labels(shard.labels),
        targets(shard.targets),
        weights(shard.weights) {}
  // NOLINTNEXTLINE(google-explicit-constructor): as a string gives its view
  BorrowedShard(const Shard& shard)
      : BorrowedShard(
            shard, std::visit([](const auto& own) { return Values(own.data()); }, shard.values)) {}

  std::uint32_t rows;
  std::uint32_t features;
  std::uint32_t classes;
  std::uint32_t amounts;
  Values values;
  std::vector<std::uint16_t> labels;
  std::vector<double> targets;
  std::vector<float> weights;
};

}  // namespace gradmill::ml
