// Tables as people have them: columns with a name, of numbers, texts and gaps.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "table/cells.h"
#include "table/text_pool.h"

namespace gradmill::table {

/// The sign that the numbers of a file vote for, or a given one. That holds only for a file that
/// leaves a choice, as Table::other_sign_costs tells.
enum class DecimalSign : std::uint8_t { kVoted, kPoint, kComma };

struct Column {
  std::string name;
  Cells cells;     ///< One a row.
  TextPool texts;  ///< Of the cells; some may be in none.

  /// What stands in the cell, as people write it: a number in its shortest form, "" for a gap. So
  /// 1, 1.0 and 01 are one label.
  [[nodiscard]] std::string in_words(Cell cell) const { return texts.in_words(cell); }
  /// These rows alone, in this order.
  [[nodiscard]] Column part(std::span<const std::uint32_t> rows) const;
};

struct Table {
  std::vector<Column> columns;
  bool has_names = false;  ///< From the files; else columns are called by their number, from 1.
  /// Of each file that it was read from: the rows up to its end.
  std::vector<std::size_t> file_ends = {};
  std::vector<std::string> notes = {};  ///< What reading left out or guessed, a line each.
  /// Of a part of a table: where its rows were in the whole, which is how messages count them.
  std::vector<std::uint32_t> origins = {};
  bool has_dates_as_seconds = false;  ///< As Encoder::decode() gives them; no file has.
  /// The other decimal sign is worth a look only if it could mend more cells of a file than this;
  /// none: it cannot be meant.
  std::optional<std::size_t> other_sign_costs = {};

  [[nodiscard]] std::size_t rows() const {
    return columns.empty() ? 0 : columns.front().cells.size();
  }
};

/// A table for each list of rows. The whole is given up a column at a time, so that no more than
/// one is there twice.
[[nodiscard]] std::vector<Table> split_up(Table whole,
                                          std::vector<std::vector<std::uint32_t>> rows);

}  // namespace gradmill::table
