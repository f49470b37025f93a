// What the output of a prediction repeats from its input.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/blob.h"
#include "protocol/items.h"
#include "table/table.h"

namespace gradmill::pipeline {

/// The passed-through fields of each input row, and the reason why a row is unusable. Immutable.
///
/// A prediction job stores bytes(), so that its output does not need the input file. They are item
/// records: the column names and an empty record, then the fields and the error of each row.
/// If a column has a declared type, a last record has the type of each column, followed by a comma.
class RowDetails {
 public:
  /// Describes any number of rows that have neither fields nor errors.
  RowDetails() = default;
  /// Parses the bytes() of `rows` rows. Throws Error(kInvalidInput) if they are malformed.
  RowDetails(SharedBytes bytes, std::size_t rows);
  /// Copies the errors and the original text of `columns` for `rows` rows.
  [[nodiscard]] static RowDetails of(std::size_t rows,
                                     std::span<const table::BadRow> bad_rows,
                                     std::span<const table::Column> columns = {});

  /// Returns the serialisation, or null if there is nothing to store.
  [[nodiscard]] const SharedBytes& bytes() const { return bytes_; }
  [[nodiscard]] std::size_t columns() const { return columns_; }
  [[nodiscard]] std::string name(std::size_t column) const;
  /// See table::Column::arrow_type.
  [[nodiscard]] std::string arrow_type(std::size_t column) const;
  [[nodiscard]] std::string field(std::size_t row, std::size_t column) const;
  /// Returns why `row` has no prediction: its input error, or else the text of `reported`.
  [[nodiscard]] std::string error(std::size_t row, RowError reported) const;

 private:
  SharedBytes bytes_;
  std::vector<ItemView> records_;        // Row-major [1 + rows, columns + 1].
  std::vector<std::string_view> types_;  // Of the columns, or empty.
  std::size_t columns_ = 0;
};

}  // namespace gradmill::pipeline
