// Which decimal sign a table has, where training knows better than the file.
#pragma once

#include <functional>
#include <span>
#include <string>

#include "table/encoder.h"
#include "table/table.h"

namespace gradmill::engine {

/// Reads one and the same table, up to four times.
using TableReading = std::function<table::Table(table::DecimalSign)>;

/// The table, with the decimal sign by which fewer cells of columns of numbers are words, far
/// larger or smaller than those of the encoder's fit, or fractions where these were whole; of about
/// equals the file's own. Throws what `read` throws.
[[nodiscard]] table::Table read_as_in_training(const table::Encoder& encoder,
                                               const TableReading& read);
/// The same for a table with the columns of `training`.
[[nodiscard]] table::Table read_as_in_training(const table::Table& training,
                                               const TableReading& read);

/// The same of files as for table::read_table(), each of which gets a sign of its own.
[[nodiscard]] table::Table read_as_in_training(const table::Encoder& encoder,
                                               std::span<const std::string> files);
[[nodiscard]] table::Table read_as_in_training(const table::Table& training,
                                               std::span<const std::string> files);

}  // namespace gradmill::engine
