// Finds the rows that a model cannot predict. The verdict on a row never depends on other rows.
#pragma once

#include <cstddef>
#include <span>
#include <string>

#include "model/signature.h"
#include "table/table.h"

namespace gradmill::model {

/// Returns the error for a cell that the numeric or date column `known` cannot encode.
[[nodiscard]] std::string cell_error(table::Cell cell,
                                     const table::TextPool& texts,
                                     const table::EncodedColumn& known,
                                     const table::Header& header);

/// Returns why a row cannot be predicted, or "" if it can. `cells` has a cell for each column of
/// the encoder, as table::read_record_field() returns it. `texts` has the values of the text
/// columns.
[[nodiscard]] std::string record_error(const Signature& signature,
                                       std::span<const table::Cell> cells,
                                       const table::TextPool& pool,
                                       std::span<const std::string> texts = {});

/// Adds the rows that record_error() would reject to `table.bad_rows`, and sorts that list. The
/// columns must have the encoder's names, and come from table::read_feature().
void find_bad_rows(table::Table& table, const Signature& signature);

/// Throws Error(kInvalidInput), prefixed with `name`, if there are rows and all `rows` are bad.
void require_usable_row(std::span<const table::BadRow> bad_rows,
                        std::size_t rows,
                        const std::string& name);

/// Returns a value for a bad row that `known` can encode without a warning.
[[nodiscard]] table::Cell placeholder_cell(const table::EncodedColumn& known,
                                           table::TextPool& texts);

/// Replaces the cells of `bad_rows` with the placeholder_cell().
void fill_bad_rows(table::Column& column,
                   const table::EncodedColumn& known,
                   std::span<const table::BadRow> bad_rows);

}  // namespace gradmill::model
