// Gives the cells of a model's input the meaning that their column had in training.
#pragma once

#include "table/encode/encoder.h"

namespace gradmill::table {

/// Converts a numeric feature or a regression target, which may have a unit.
void interpret_numbers(Column& column, const Header& header);

/// Converts the feature `known` to numbers or to text as written. Numbers in a date column become
/// text, so that 20240517 is not taken for a Unix timestamp. Calling this again changes nothing.
void interpret_feature(Column& column, const EncodedColumn& known, const Header& header);

/// Reads one field of a record like a table with one row, and interns a string in `texts`. Throws
/// Error(kInvalidInput) for an ambiguous number, because no other rows can settle its meaning.
[[nodiscard]] Cell interpret_field(const std::string& field,
                                   const EncodedColumn& known,
                                   const Header& header,
                                   TextPool& texts);

/// If the training file had both decimal separators, reads the ambiguous numbers of a numeric
/// column with the separator that it had in training. Returns a warning if that changes a value.
[[nodiscard]] std::optional<Diagnostic> apply_training_decimal(Column& column,
                                                               const Header& header);

/// Rewrites the dates of `column` in ISO 8601 notation if they have the strptime(3) format `given`,
/// and returns whether they have.
bool convert_dates_to_iso(Column& column, const std::string& given);

}  // namespace gradmill::table
