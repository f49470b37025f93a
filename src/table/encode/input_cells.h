// Gives the cells of a model's input the meaning that their column had in training.
#pragma once

#include "table/encode/encoder.h"

namespace gradmill::table {

/// Converts a column of categories or texts to the strings that the model knows.
void interpret_names(Column& column, const Header& header);

/// Converts a numeric feature or a regression target, which may have a unit.
void interpret_numbers(Column& column, const Header& header);

/// Converts the feature `known` with one of the functions above. Numbers in a date column become
/// text, so that 20240517 is not taken for a Unix timestamp. Calling this again changes nothing.
void interpret_feature(Column& column, const EncodedColumn& known, const Header& header);

/// Rewrites the dates of `column` in ISO 8601 notation if they have the strptime(3) format `given`,
/// and returns whether they have.
bool convert_dates_to_iso(Column& column, const std::string& given);

/// Returns the text by which a model with Header::has_legacy_cells knows the field `text`.
[[nodiscard]] std::string legacy_spelling(std::string text);

}  // namespace gradmill::table
