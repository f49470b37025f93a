// The regression losses of the tuned kernel.
#pragma once

#include <cstddef>
#include <span>

#include "ml/kernel/kernel_table.h"
#include "ml/link.h"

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

/// Like squared_error(), with the canonical loss of `link`.
template <class T>
[[nodiscard]] double half_deviance(Link link,
                                   const UnitPanels<T>& outputs,
                                   std::span<const T> targets,
                                   std::size_t units,
                                   std::size_t rows) {
  if (link == Link::kIdentity) {
    return squared_error(outputs, targets, units, rows);
  }
  double loss = 0;
  for (std::size_t row = 0; row < rows; ++row) {
    for (std::size_t unit = 0; unit < units; ++unit) {
      T& output = outputs.at[unit / kPanelUnits<T> * outputs.panel + row * outputs.row +
                             unit % kPanelUnits<T>];
      const LinkLoss term = link_loss(link, targets[row * units + unit], output);
      output = static_cast<T>(term.negative_gradient);
      loss += term.loss;
    }
  }
  return loss;
}

}  // namespace gradmill::ml
