#include "table/read/join_files.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "table/cell_text.h"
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

/// Extracts the headers of the second and later files and, if there are any, of the first file. If
/// there are none, as after split(1), the first file's header is detected later from all rows.
void take_later_headers(std::span<FileTable> files, std::span<const std::string> expected) {
  FileTable& first = files.front();
  const bool has_header =
      first.table.has_header || first_row_is_header(first.table, first.first_row, expected);
  const std::set<std::string> names = header_of(first);
  bool any_has_names = false;
  for (FileTable& file : files.subspan(1)) {
    const Fields& row = file.first_row;
    std::size_t known = 0;
    for (const std::string& field : header_of(file)) {
      known += names.count(field);
    }
    const bool has_text = !row.empty() && !repeats_one_value(row) &&
                          (has_header || first_row_is_header(file.table, row, expected)) &&
                          std::none_of(row.begin(), row.end(), is_numeric_field);
    const bool is_same = !row.empty() && (row == first.first_row || known == row.size());
    const HeaderEvidence needed =
        has_header && 2 * known > row.size() ? HeaderEvidence::kWeak : HeaderEvidence::kStrong;
    if ((has_header && is_same) || (has_text && header_evidence(file.table) >= needed)) {
      take_header(file);
    }
    any_has_names = any_has_names || file.table.has_header;
  }
  if (any_has_names && has_header && !first.table.has_header) {
    take_header(first);
  }
}

/// Reorders the columns of `file` to match `first`. Throws if their columns differ.
void align_columns(FileTable& file, const FileTable& first) {
  std::vector<Column>& columns = file.table.columns;
  const std::vector<Column>& expected = first.table.columns;
  if (file.table.has_header && first.table.has_header) {
    std::map<std::string, Column> by_name;
    for (Column& column : columns) {
      std::swap(by_name[column.name], column);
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

/// Appends the rows of `files` column by column, so at most one column is duplicated in memory.
void append_rows(Table& table, std::span<FileTable> files) {
  std::size_t rows = table.rows();
  table.file_ends = {rows};
  for (const FileTable& file : files) {
    for (const BadRow& bad : file.table.bad_rows) {
      table.bad_rows.push_back(
          {static_cast<std::uint32_t>(rows + bad.row), file.name + ": " + bad.message});
    }
    rows += file.table.rows();
    table.file_ends.push_back(rows);
    table.notes.insert(table.notes.end(), file.table.notes.begin(), file.table.notes.end());
    for (const auto& [code, count] : file.table.skipped_rows) {
      table.skipped_rows[code] += count;
    }
  }
  for (std::size_t n = 0; n < table.columns.size(); ++n) {
    Column& column = table.columns[n];
    for (FileTable& file : files) {
      const Column part = std::move(file.table.columns[n]);
      if (&file == &files.front() || column.arrow_type != part.arrow_type) {
        column.arrow_type = &file == &files.front() ? part.arrow_type : "";
      }
      column.spellings.append(part.spellings,
                              [&](std::size_t row) { return column.cells.size() + row; });
      std::vector<Cell> texts;
      texts.reserve(part.texts.size());
      for (std::uint32_t text = 0; text < part.texts.size(); ++text) {
        texts.push_back(Cell::of_text(column.texts.intern(part.texts[text])));
      }
      append_replaced(column.cells, part.cells, texts);
    }
  }
}

/// Restores the leading all-missing rows of headerless files in the concatenated `table`.
void restore_empty_rows(Table& table, std::span<const FileTable> files) {
  if (std::ranges::none_of(files, &FileTable::empty_rows)) {
    return;
  }
  const auto restored = [&](const Cells& parsed) {
    std::vector<Cell> cells;
    for (std::size_t n = 0, row = 0; n < files.size(); ++n) {
      cells.resize(cells.size() + files[n].empty_rows);
      for (; row < table.file_ends[n]; ++row) {
        cells.push_back(parsed[row]);
      }
    }
    return Cells(cells);
  };
  const auto new_row = [&](const std::size_t row) {
    std::size_t added = files.front().empty_rows;
    for (std::size_t n = 1; n < files.size() && table.file_ends[n - 1] <= row; ++n) {
      added += files[n].empty_rows;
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
    table.file_ends[n] += added += files[n].empty_rows;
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

Table join_files(std::vector<FileTable> files, const ReadOptions& options) {
  const std::vector<std::string>& expected = options.expected;
  const bool detects_header = !options.format.has_header.has_value();
  if (files.empty()) {
    return {};
  }
  for (FileTable& file : files) {
    for (Column& column : file.table.columns) {
      apply_na_values(column, options.format);
    }
    if (!file.comment_names.empty() && !file.table.has_header &&
        !first_row_is_header(file.table, file.first_row, expected)) {
      set_names(file.table, file.comment_names);
      file.first_row.clear();
    }
    if (options.format.has_header.value_or(false) && !file.first_row.empty() &&
        file.table.rows() > 0) {
      take_header(file);
    }
  }
  FileTable& first = files.front();
  if (detects_header && files.size() > 1) {
    take_later_headers(files, expected);
  }
  const std::span<FileTable> others = std::span(files).subspan(1);
  for (FileTable& file : others) {
    align_columns(file, first);
  }
  first.table.format = options.format;
  first.table.format.prefers_decimal_comma =
      std::ranges::any_of(files, [](const FileTable& file) { return file.decimal == ','; });
  append_rows(first.table, others);
  if (detects_header && !first.table.has_header &&
      first_row_is_header(first.table, first.first_row, expected)) {
    take_header(first);
  }
  restore_empty_rows(first.table, files);
  if (first.table.rows() == 0) {
    throw invalid_input(first.name + ": has a header but no data rows");
  }
  if (first.first_row.empty() ? first.table.has_header : first.first_row.back().empty()) {
    drop_trailing_columns(first.table, expected);
  }
  return std::move(first.table);
}

Table concatenate_files(std::vector<FileTable> files) {
  const std::span<FileTable> others = std::span(files).subspan(1);
  Table& table = files.front().table;
  for (FileTable& file : others) {
    align_columns(file, files.front());
    table.format.prefers_decimal_comma |= file.table.format.prefers_decimal_comma;
  }
  append_rows(table, others);
  return std::move(table);
}

}  // namespace gradmill::table
