// Gives the cells of a model's input the meaning that their column had in training.
//
// The interpret functions are for training and validation tables, whose other rows may settle a
// notation. The read functions are for predictions: the result for a cell depends only on that
// cell, the model and the user's options. A cell that they cannot read with certainty becomes text.
#pragma once

#include "table/encode/encoder.h"

namespace gradmill::table {

/// Converts a numeric feature or a regression target, which may have a unit.
void interpret_numbers(Column& column, const Header& header);

/// Converts the feature `known` to numbers or to text as written. Numbers in a date column become
/// text, so that 20240517 is not taken for a Unix timestamp. Calling this again changes nothing.
void interpret_feature(Column& column, const EncodedColumn& known, const Header& header);

/// Converts a regression target or a weight to numbers. `given` is the format of the table.
void read_numbers(Column& column, const Header& header, const TextFormat& given);

/// Like interpret_feature(). In a numeric or date column, the texts that were missing in training
/// become missing values, so any other text that is not a date is invalid.
void read_feature(Column& column,
                  const EncodedColumn& known,
                  const Header& header,
                  const TextFormat& given);

/// Reads one field of a record like read_feature(), and interns a string in `texts`. Throws
/// Error(kInvalidInput) for an ambiguous number, because a record has no decimal separator.
[[nodiscard]] Cell read_record_field(const std::string& field,
                                     const EncodedColumn& known,
                                     const Header& header,
                                     TextPool& texts);

/// Returns whether `number` seems to be a 12 that stands for the 12% of the training data.
[[nodiscard]] bool is_bare_percentage(double number,
                                      const EncodedColumn& known,
                                      const Header& header);

/// If the training file had both decimal separators, reads the ambiguous numbers of a numeric
/// column with the separator that it had in training. Returns a warning if that changes a value.
[[nodiscard]] std::optional<Diagnostic> apply_training_decimal(Column& column,
                                                               const Header& header);

/// Rewrites each date that has the strptime(3) format `given`, possibly with a time of day, in ISO
/// 8601 notation. Returns the other rows that only the format `trained` would read.
[[nodiscard]] std::vector<std::uint32_t> convert_dates_to_iso(Column& column,
                                                              const std::string& given,
                                                              const std::string& trained);

}  // namespace gradmill::table
