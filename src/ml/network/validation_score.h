// The score that early stopping maximises.
#pragma once

#include <cstdint>
#include <span>

#include "gradmill/network_types.h"

namespace gradmill::ml {

/// Scores `predictions`, [rows, outputs], of the given rows of `data`, using the sample weights.
///
/// The score of a classifier is the share of rows in which all labels are correct. For regression
/// it is R^2, averaged over the outputs. Returns NaN if a prediction is not finite.
template <class T>
[[nodiscard]] double network_score(OutputActivation activation,
                                   const NetworkData<T>& data,
                                   std::span<const std::uint32_t> rows,
                                   std::span<const T> predictions);

}  // namespace gradmill::ml
