// Finds the columns that reveal the label.
//
// Each column alone predicts the label by its nearest neighbours, in two-fold cross-validation.
// Like the predictive power score (Wetschoreck 2020), the result is compared with a constant
// prediction.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "table/profile/schema.h"

namespace gradmill::table {

using ValuesOfRows =
    std::function<std::vector<double>(std::size_t column, std::span<const std::uint32_t> rows)>;

/// Returns the features that alone predict a label almost perfectly, by their values or by being
/// missing. Uses a bounded sample of the rows, which does not depend on the order of up to 131,072
/// rows. Rows of one group, and repeated rows, share a fold. Ignores sample weights. Thread-safe.
[[nodiscard]] std::vector<std::size_t> find_leaking_columns(const Table& table,
                                                            const Schema& schema);

/// Like find_leaking_columns(), for `count` further columns of numbers, and returns their indices.
/// `values_of` returns the numbers that one of them has in some rows, with NaN for missing values.
[[nodiscard]] std::vector<std::size_t> find_leaking_values(const Table& table,
                                                           const Schema& schema,
                                                           std::size_t count,
                                                           const ValuesOfRows& values_of);

}  // namespace gradmill::table
