// Finding the rows of a table that a model cannot predict.
#pragma once

#include <cstddef>
#include <span>
#include <string>

#include "table/encode/encoder.h"
#include "table/table.h"

namespace gradmill::model {

/// Returns whether there are invalid cells, but at most 25%. More suggest a wrong column.
[[nodiscard]] bool has_few_invalid_cells(std::size_t invalid, const table::Column& column);

/// Returns whether `cell` is text that `input` neither parses nor treats as a missing value.
[[nodiscard]] bool is_unparsable_text(table::Cell cell,
                                      const table::Column& column,
                                      const table::NumericInput& input);

/// Adds the rows with a value that can be neither used nor imputed to `table.bad_rows`. The columns
/// must have the encoder's names, and dates must be text.
void find_bad_rows(table::Table& table, const table::Encoder& encoder);

/// Throws Error(kInvalidInput), prefixed with `name`, if `table` has rows and all are bad.
void require_usable_row(const table::Table& table, const std::string& name);

/// Replaces the cells of `bad_rows` with a value that can be encoded without a warning.
void fill_bad_rows(table::Column& column,
                   const table::EncodedColumn& known,
                   std::span<const table::BadRow> bad_rows);

}  // namespace gradmill::model
