// The target statistics with which a trained model predicts. All its members share them.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "ml/crosses/cross.h"
#include "ml/tensor.h"

namespace gradmill::ml {

struct CrossTable {
  std::vector<CrossKey> keys{};
  std::vector<std::int64_t> cells{};  ///< In ascending order; see cell_of().
  std::vector<float> values{};        ///< [1 + cells, width]. Row 0 is for all other cells.
};

/// The const methods are thread-safe.
struct CrossTables {
  static constexpr std::string_view kTensorPrefix = "crosses.";

  std::uint32_t width = 0;  ///< See CrossPlan::inputs_per_cross().
  std::vector<CrossTable> tables{};

  [[nodiscard]] std::uint32_t inputs() const {
    return width * static_cast<std::uint32_t>(tables.size());
  }
  /// Writes the inputs of compact `rows`, [count, row_width], to `result`, [count, inputs()].
  void look_up(const float* rows, std::size_t count, std::size_t row_width, float* result) const;

  /// Returns views of the cells and the values of each table, in the order in which they are
  /// stored.
  [[nodiscard]] std::vector<Tensor> tensors() const;
  /// Returns the keys as JSON.
  [[nodiscard]] std::string text() const;
  /// Copies untrusted `tensors`, whose data is finite and matches their shapes. Throws
  /// Error(kInvalidInput) unless they and `text` describe tables for rows of this width.
  [[nodiscard]] static CrossTables load(std::string_view text,
                                        std::span<const Tensor> tensors,
                                        std::uint32_t row_width);
};

using CrossTablesPtr = std::shared_ptr<const CrossTables>;

}  // namespace gradmill::ml
