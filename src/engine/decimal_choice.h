// Which decimal sign a table has, where the model knows better than the file.
#pragma once

#include <functional>

#include "table/encoder.h"
#include "table/table.h"

namespace gradmill::engine {

/// The table that `read` gives. If a few of its numbers decide on the decimal sign, and with the
/// other one the rest would be nearer to those of the encoder's fit, it is read a second time, with
/// these as slips. Throws what `read` throws.
[[nodiscard]] table::Table read_as_in_training(
    const table::Encoder& encoder, const std::function<table::Table(table::FewNumbers)>& read);

}  // namespace gradmill::engine
