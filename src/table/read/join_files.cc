#include "table/read/join_files.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "table/cell_text.h"
#include "table/column_names.h"
#include "table/read/source/names.h"

namespace gradmill::table {
namespace {

/// Appends `cells` to `to`, replacing each text cell with index n by `replacements[n]`.
void append_replaced(Cells& to, const Cells& cells, const std::vector<Cell>& replacements) {
  std::vector<Cell> run;
  for (const Cell cell : cells) {
    run.push_back(cell.is_text() ? replacements[cell.text()] : cell);
    if (run.size() == Cells::kChunkCells) {
      to.append(run);
      run.clear();
    }
  }
  to.append(run);
}

void take_header(FileTable& file) {
  file.empty_rows = 0;
  set_names(file.table, file.first_row);
  remove_header(file.table);
}

/// Returns the distinct fields of the file's header or candidate header.
std::set<std::string> header_of(const FileTable& file) {
  std::set<std::string> names(file.first_row.begin(), file.first_row.end());
  if (file.table.has_header) {
    for (const Column& column : file.table.columns) {
      names.insert(column.name);
    }
  }
  return names;
}

/// Reorders the columns of `file` to match `first`. Throws if their columns differ.
void align_columns(FileTable& file, const FileTable& first) {
  std::vector<Column>& columns = file.table.columns;
  const std::vector<Column>& expected = first.table.columns;
  if (file.table.has_header && first.table.has_header) {
    if (std::ranges::equal(columns, expected, {}, &Column::name, &Column::name)) {
      return;
    }
    const auto names_of = [](const std::vector<Column>& all) {
      return all | std::views::transform(&Column::name) | std::ranges::to<Fields>();
    };
    const Fields names = match_names(names_of(columns), names_of(expected));
    std::map<std::string, Column> by_name;
    for (std::size_t n = 0; n < columns.size(); ++n) {
      std::swap(by_name[names[n]], columns[n]);
    }
    columns.clear();
    for (const Column& column : expected) {
      auto found = by_name.extract(column.name);
      if (!found) {
        throw invalid_input(fmt::format("{}: has no column {}, which is present in {}",
                                        file.name,
                                        formats::in_quotes(column.name),
                                        first.name));
      }
      columns.push_back(std::move(found.mapped()));
    }
    if (!by_name.empty()) {
      throw invalid_input(fmt::format("{}: has an extra column {}, which is not in {}",
                                      file.name,
                                      formats::in_quotes(by_name.begin()->first),
                                      first.name));
    }
  } else if (columns.size() != expected.size()) {
    throw invalid_input(fmt::format("{}: has {}; the preceding files have {}",
                                    file.name,
                                    columns_text(columns.size()),
                                    expected.size()));
  } else if (file.table.has_header) {
    throw invalid_input(file.name + ": has a header row, but " + first.name + " does not");
  }
}

/// Appends the rows of `file` column by column, so at most one column is duplicated in memory.
void append_rows(Table& table, FileTable& file) {
  const std::size_t rows = table.rows();
  for (const BadRow& bad : file.table.bad_rows) {
    table.bad_rows.push_back(
        {static_cast<std::uint32_t>(rows + bad.row), file.name + ": " + bad.message});
  }
  table.file_ends.push_back(rows + file.table.rows());
  table.notes.append_range(file.table.notes);
  for (const auto& [code, count] : file.table.skipped_rows) {
    table.skipped_rows[code] += count;
  }
  if (table.delimiter != file.table.delimiter) {
    table.delimiter = Table::kSeveralDelimiters;
  }
  for (std::size_t n = 0; n < table.columns.size(); ++n) {
    Column& column = table.columns[n];
    const Column part = std::move(file.table.columns[n]);
    if (table.file_ends.size() == 2 || column.arrow_type != part.arrow_type) {
      column.arrow_type = table.file_ends.size() == 2 ? part.arrow_type : "";
    }
    column.spellings.append(part.spellings, [rows](std::size_t row) { return rows + row; });
    std::vector<Cell> texts;
    texts.reserve(part.texts.size());
    for (std::uint32_t text = 0; text < part.texts.size(); ++text) {
      texts.push_back(Cell::of_text(column.texts.intern(part.texts[text])));
    }
    append_replaced(column.cells, part.cells, texts);
  }
}

/// Restores the leading all-missing rows of headerless files in the concatenated `table`. `files`
/// has their number in each file.
void restore_empty_rows(Table& table, std::span<const std::size_t> files) {
  if (std::ranges::max(files) == 0) {
    return;
  }
  const auto restored = [&](const Cells& parsed) {
    std::vector<Cell> cells;
    for (std::size_t n = 0, row = 0; n < files.size(); ++n) {
      cells.resize(cells.size() + files[n]);
      for (; row < table.file_ends[n]; ++row) {
        cells.push_back(parsed[row]);
      }
    }
    return Cells(cells);
  };
  const auto new_row = [&](const std::size_t row) {
    std::size_t added = files.front();
    for (std::size_t n = 1; n < files.size() && table.file_ends[n - 1] <= row; ++n) {
      added += files[n];
    }
    return row + added;
  };
  for (Column& column : table.columns) {
    column.cells = restored(column.cells);
    column.spellings.renumber(new_row);
  }
  for (BadRow& bad : table.bad_rows) {
    bad.row = static_cast<std::uint32_t>(new_row(bad.row));
  }
  for (std::size_t n = 0, added = 0; n < files.size(); ++n) {
    table.file_ends[n] += added += files[n];
  }
}

/// Drops the empty columns created by trailing delimiters, which would become the default label.
void drop_trailing_columns(Table& table, std::span<const std::string> expected) {
  const std::set<std::string_view> names(expected.begin(), expected.end());
  // In short headerless prediction input, empty trailing fields may be real missing values.
  while (table.columns.size() > 1 && (table.has_header || expected.empty()) &&
         (table.has_header || table.rows() > 1)) {
    const Column& last = table.columns.back();
    if (last.name != std::to_string(table.columns.size()) || names.contains(last.name) ||
        !std::all_of(
            last.cells.begin(), last.cells.end(), [](Cell cell) { return cell.is_missing(); })) {
      return;
    }
    table.columns.pop_back();
  }
}

}  // namespace

/// Extracts the header of a later file and, if it has one, of the first file. If no later file has
/// one, as after split(1), the first file's header is detected from all rows.
void FileJoiner::take_later_header(FileTable& file) {
  FileTable& first = *first_;
  const std::span<const std::string> expected = options_.expected;
  if (!first_has_header_) {
    first_has_header_ =
        first.table.has_header || first_row_is_header(first.table, first.first_row, expected);
    first_names_ = header_of(first);
  }
  const bool has_header = *first_has_header_;
  const Fields& row = file.first_row;
  if (has_header && !row.empty() && row == first.first_row) {
    take_header(file);
  } else if (!row.empty()) {
    const auto known = static_cast<std::size_t>(std::ranges::count_if(
        header_of(file), [&](const std::string& field) { return first_names_.contains(field); }));
    const bool has_text = !repeats_one_value(row) &&
                          (has_header || first_row_is_header(file.table, row, expected)) &&
                          std::none_of(row.begin(), row.end(), is_numeric_field);
    const HeaderEvidence needed =
        has_header && 2 * known > row.size() ? HeaderEvidence::kWeak : HeaderEvidence::kStrong;
    if ((has_header && known == row.size()) ||
        (has_text && header_evidence(file.table) >= needed)) {
      take_header(file);
    }
  }
  if (file.table.has_header && has_header && !first.table.has_header) {
    take_header(first);
  }
}

void FileJoiner::add(FileTable file) {
  for (Column& column : file.table.columns) {
    apply_na_values(column, options_.format);
  }
  if (!file.comment_names.empty() && !file.table.has_header &&
      !first_row_is_header(file.table, file.first_row, options_.expected)) {
    set_names(file.table, file.comment_names);
    file.first_row.clear();
  }
  if (options_.format.has_header.value_or(false) && !file.first_row.empty() &&
      file.table.rows() > 0) {
    take_header(file);
  }
  if (first_ && !options_.format.has_header.has_value()) {
    take_later_header(file);
  }
  empty_rows_.push_back(file.empty_rows);
  append_file(first_, std::move(file));
}

Table FileJoiner::finish() && {
  if (!first_) {
    return {};
  }
  FileTable& first = *first_;
  first.table.format = options_.format;
  if (!options_.format.has_header.has_value() && !first.table.has_header &&
      first_row_is_header(first.table, first.first_row, options_.expected)) {
    take_header(first);
  }
  empty_rows_.front() = first.empty_rows;
  restore_empty_rows(first.table, empty_rows_);
  if (first.table.rows() == 0) {
    throw invalid_input(first.name + ": has a header but no data rows");
  }
  if (first.first_row.empty() ? first.table.has_header : first.first_row.back().empty()) {
    drop_trailing_columns(first.table, options_.expected);
  }
  return std::move(first.table);
}

void append_file(std::optional<FileTable>& all, FileTable file) {
  if (!all) {
    file.table.file_ends = {file.table.rows()};
    all = std::move(file);
    return;
  }
  align_columns(file, *all);
  append_rows(all->table, file);
}

}  // namespace gradmill::table
