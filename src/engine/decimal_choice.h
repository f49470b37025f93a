// Which decimal sign a table has, where training knows better than the file.
#pragma once

#include <functional>

#include "table/encoder.h"
#include "table/table.h"

namespace gradmill::engine {

/// Reads one and the same table, up to three times.
using TableReading = std::function<table::Table(table::DecimalSign)>;

/// The table, with the decimal sign by which fewer cells of columns of numbers are words, or far
/// larger or smaller than those of the encoder's fit; of equals the file's own. Throws what `read`
/// throws.
[[nodiscard]] table::Table read_as_in_training(const table::Encoder& encoder,
                                               const TableReading& read);
/// The same for a table with the columns of `training`.
[[nodiscard]] table::Table read_as_in_training(const table::Table& training,
                                               const TableReading& read);

}  // namespace gradmill::engine
