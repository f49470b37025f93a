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

}  // namespace gradmill::ml
