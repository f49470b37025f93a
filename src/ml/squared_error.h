// The regression loss of the tuned kernel.
#pragma once

#include <cstddef>
#include <span>

#include "ml/kernel/kernel_table.h"

namespace gradmill::ml {

/// Returns half the squared error between `outputs` and `targets`, [rows, units], summed in row
/// order. Overwrites `outputs` with the negative gradient, `targets - outputs`.
template <class T>
[[nodiscard]] double squared_error(const UnitPanels<T>& outputs,
                                   std::span<const T> targets,
                                   std::size_t units,
                                   std::size_t rows) {
  double loss = 0;
  for (std::size_t row = 0; row < rows; ++row) {
    for (std::size_t unit = 0; unit < units; ++unit) {
      T& output = outputs.at[unit / kPanelUnits<T> * outputs.panel + row * outputs.row +
                             unit % kPanelUnits<T>];
      output = targets[row * units + unit] - output;
      const auto distance = static_cast<double>(output);
      loss += distance * distance / 2;
    }
  }
  return loss;
}

}  // namespace gradmill::ml
