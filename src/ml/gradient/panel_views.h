// Addressing of matrices in panel layout.
#pragma once

#include <cstddef>
#include <type_traits>

#include "ml/kernel/kernel_table.h"
#include "ml/numerics/aligned.h"

namespace gradmill::ml {

/// Rounds a layer width up to whole SIMD vectors.
template <class T>
std::size_t padded_units(std::size_t units) {
  return rounded_up(units, kLanes<T>);
}

/// Returns the part of a matrix that starts at `row`.
template <class T>
UnitPanels<T> from_row(const UnitPanels<T>& panels, std::size_t row) {
  return {panels.at + row * panels.row, panels.row, panels.panel};
}

template <class T>
UnitPanels<const T> read_only(const UnitPanels<T>& panels) {
  return {panels.at, panels.row, panels.panel};
}

/// Returns the start of the panel that contains column `unit`.
template <class T>
T* panel_of(const UnitPanels<T>& panels, std::size_t unit) {
  return panels.at + unit / kPanelUnits<std::remove_const_t<T>> * panels.panel;
}

}  // namespace gradmill::ml
