// Gives the cells of a model's input the meaning that their column had in training.
//
// The result for a cell depends only on that cell, the model, the kind of file and the user's
// options. A number that cannot be read with certainty becomes text, which no model accepts.
#pragma once

#include "table/encode/encoder.h"

namespace gradmill::table {

/// Where cells come from.
struct CellOrigin {
  const TextFormat& format;  ///< The user's options.
  char delimiter = 0;        ///< See Table::delimiter.
  /// Whether they belong to the table that the encoder was fitted on, which leaves no doubts.
  bool is_training = false;

  [[nodiscard]] static CellOrigin of(const Table& table, bool is_training = false) {
    return {table.format, table.delimiter, is_training};
  }
};

/// Converts a regression target or a weight to numbers. Calling this again changes nothing.
void read_numbers(Column& column, const Header& header, const CellOrigin& origin);

/// Converts a class, a category or a text to the string that training saw for it.
void read_names(Column& column, const Header& header);

/// Converts the feature `known` to numbers or strings. Numbers in a date column become strings, so
/// that 20240517 is not taken for a Unix timestamp. In a numeric or date column, the texts that
/// were missing in training become missing values. Calling this again changes nothing.
void read_feature(Column& column,
                  const EncodedColumn& known,
                  const Header& header,
                  const CellOrigin& origin);

/// Reads one field of a record like read_feature(), and interns a string in `texts`. `is_exact`
/// says that it was sent as a number. Throws Error(kInvalidInput) for a number such as 1,234 if
/// training saw no commas, because a record has no convention.
[[nodiscard]] Cell read_record_field(const std::string& field,
                                     bool is_exact,
                                     const EncodedColumn& known,
                                     const Header& header,
                                     TextPool& texts);

/// Returns whether `number` seems to be a 12 that stands for the 12% of the training data.
[[nodiscard]] bool is_bare_percentage(double number,
                                      const EncodedColumn& known,
                                      const Header& header);

/// Rewrites each date that has the strptime(3) format `given`, possibly with a time of day, in ISO
/// 8601 notation. Returns the other rows that only the format `trained` would read.
[[nodiscard]] std::vector<std::uint32_t> convert_dates_to_iso(Column& column,
                                                              const std::string& given,
                                                              const std::string& trained);

}  // namespace gradmill::table
