#include "table/join_files.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/error.h"
#include "formats/text.h"
#include "table/cell_text.h"
#include "table/names.h"

namespace gradmill::table {
namespace {

/// Appends the cells, with `replacements[n]` in the place of text n.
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

/// Reads numbers such as 1,234 by the decimal sign of their file, or of another of its kind. Where
/// none has shown one, a comma is a decimal sign between semicolons alone.
void resolve_numbers(FileTable& file, std::span<const FileTable> files) {
  std::optional<char> decimal = file.decimal;
  for (const FileTable& other : files) {
    decimal = !decimal && other.delimiter == file.delimiter ? other.voted_decimal : decimal;
  }
  std::string guess;
  for (Column& column : file.table.columns) {
    const TextPool texts = std::exchange(column.texts, {});
    std::vector<Cell> cells;
    for (std::uint32_t n = 0; n < texts.size(); ++n) {
      const bool has_comma = file.delimiter == ';' && texts[n].find(',') != std::string::npos;
      cells.push_back(cell_of(texts[n], decimal.value_or(has_comma ? ',' : '.'), column.texts));
      if (!decimal && guess.empty() && cells.back().is_number()) {
        guess = formats::in_quotes(texts[n]) + " is read as " + column.in_words(cells.back());
      }
    }
    const Cells unresolved = std::exchange(column.cells, {});
    append_replaced(column.cells, unresolved, cells);
  }
  // Between commas 1,250 is hardly anything else, unless a few rows of a larger table are all there
  // is.
  constexpr std::size_t kRowsToTell = 20;
  if (!guess.empty() && (file.delimiter != ',' || (file.table.rows() < kRowsToTell &&
                                                   guess.find(',') != std::string::npos))) {
    file.table.notes.push_back(file.name + ": no number shows the decimal sign; " + guess);
  }
}

void take_header(FileTable& file) {
  file.gap_rows = 0;
  set_names(file.table, file.first_row, file.name);
  remove_header(file.table);
}

/// The different fields of what is, or may be, the header.
std::set<std::string> header_of(const FileTable& file) {
  std::set<std::string> names(file.first_row.begin(), file.first_row.end());
  if (file.table.has_names) {
    for (const Column& column : file.table.columns) {
      names.insert(column.name);
    }
  }
  return names;
}

/// Takes the headers of files behind the first, and then that one's, too. Where they have none, as
/// after split(1), the first row is left to be judged by all rows.
void take_later_headers(std::span<FileTable> files, std::span<const std::string> wanted) {
  FileTable& first = files.front();
  const bool has_names =
      first.table.has_names || begins_with_names(first.table, first.first_row, wanted);
  const std::set<std::string> names = header_of(first);
  bool any_has_names = false;
  for (FileTable& file : files.subspan(1)) {
    const Fields& row = file.first_row;
    std::size_t known = 0;
    for (const std::string& field : header_of(file)) {
      known += names.count(field);
    }
    const bool has_words = !row.empty() && !repeats_one_word(row) &&
                           (has_names || begins_with_names(file.table, row, wanted)) &&
                           std::none_of(row.begin(), row.end(), spells_number);
    const bool is_same = !row.empty() && (row == first.first_row || known == row.size());
    const HeaderEvidence needed =
        has_names && 2 * known > row.size() ? HeaderEvidence::kWeak : HeaderEvidence::kStrong;
    if ((has_names && is_same) || (has_words && header_evidence(file.table) >= needed)) {
      take_header(file);
    }
    any_has_names = any_has_names || file.table.has_names;
  }
  if (any_has_names && has_names && !first.table.has_names) {
    take_header(first);
  }
}

/// Puts the columns of a file into the order of those of `first`.
void align_columns(FileTable& file, const FileTable& first) {
  std::vector<Column>& columns = file.table.columns;
  const std::vector<Column>& wanted = first.table.columns;
  if (file.table.has_names && first.table.has_names) {
    std::map<std::string, Column> by_name;
    for (Column& column : columns) {
      std::swap(by_name[column.name], column);
    }
    columns.clear();
    for (const Column& column : wanted) {
      auto found = by_name.extract(column.name);
      if (!found) {
        throw invalid_input(file.name + ": has no column " + formats::in_quotes(column.name) +
                            ", which " + first.name + " has");
      }
      columns.push_back(std::move(found.mapped()));
    }
    if (!by_name.empty()) {
      throw invalid_input(file.name + ": has a column " +
                          formats::in_quotes(by_name.begin()->first) + ", which " + first.name +
                          " has not");
    }
  } else if (columns.size() != wanted.size()) {
    throw invalid_input(file.name + ": has " + columns_text(columns.size()) +
                        "; the files before it have " + std::to_string(wanted.size()));
  } else if (file.table.has_names) {
    throw invalid_input(file.name + ": has names of columns, and " + first.name + " has none");
  }
}

/// The least of those that files have.
std::optional<std::size_t> other_sign_costs_of(std::span<const FileTable> files) {
  std::optional<std::size_t> least;
  for (const FileTable& file : files) {
    if (const std::optional<std::size_t>& costs = file.table.other_sign_costs) {
      least = std::min(*costs, least.value_or(*costs));
    }
  }
  return least;
}

/// Moves a column at a time, so that no more than one is there twice.
void append_rows(Table& table, std::span<FileTable> files) {
  std::size_t rows = table.rows();
  table.file_ends = {rows};
  for (const FileTable& file : files) {
    rows += file.table.rows();
    table.file_ends.push_back(rows);
    table.notes.insert(table.notes.end(), file.table.notes.begin(), file.table.notes.end());
  }
  for (std::size_t n = 0; n < table.columns.size(); ++n) {
    Column& column = table.columns[n];
    for (FileTable& file : files) {
      const Column part = std::move(file.table.columns[n]);
      std::vector<Cell> texts;
      for (std::uint32_t text = 0; text < part.texts.size(); ++text) {
        texts.push_back(Cell::of_text(column.texts.place_of(part.texts[text])));
      }
      append_replaced(column.cells, part.cells, texts);
    }
  }
}

/// Puts the rows of gaps back that begin files without a header. `table` has the rows of all.
void put_back_gap_rows(Table& table, std::span<const FileTable> files) {
  if (std::ranges::none_of(files, &FileTable::gap_rows)) {
    return;
  }
  for (Column& column : table.columns) {
    std::vector<Cell> cells;
    for (std::size_t n = 0, row = 0; n < files.size(); ++n) {
      cells.resize(cells.size() + files[n].gap_rows);
      for (; row < table.file_ends[n]; ++row) {
        cells.push_back(column.cells[row]);
      }
    }
    column.cells = Cells(cells);
  }
  for (std::size_t n = 0, added = 0; n < files.size(); ++n) {
    table.file_ends[n] += added += files[n].gap_rows;
  }
}

/// A delimiter at the end of each line makes a column of nothing, which would become the label.
void drop_trailing_columns(Table& table, std::span<const std::string> wanted) {
  const std::set<std::string_view> names(wanted.begin(), wanted.end());
  // Of a few rows without names that are to be predicted, the last fields may just be gaps.
  while (table.columns.size() > 1 && (table.has_names || wanted.empty()) &&
         (table.has_names || table.rows() > 1)) {
    const Column& last = table.columns.back();
    if (last.name != std::to_string(table.columns.size()) || names.contains(last.name) ||
        !std::all_of(
            last.cells.begin(), last.cells.end(), [](Cell cell) { return cell.is_gap(); })) {
      return;
    }
    table.columns.pop_back();
  }
}

}  // namespace

Table join_files(std::vector<FileTable> files, std::span<const std::string> wanted) {
  if (files.empty()) {
    return {};
  }
  for (FileTable& file : files) {
    if (file.has_ambiguous_numbers) {
      resolve_numbers(file, files);
    }
    if (!file.comment_names.empty() && !file.table.has_names &&
        !begins_with_names(file.table, file.first_row, wanted)) {
      set_names(file.table, file.comment_names, file.name);
      file.first_row.clear();
    }
  }
  FileTable& first = files.front();
  if (files.size() > 1) {
    take_later_headers(files, wanted);
  }
  const std::span<FileTable> others = std::span(files).subspan(1);
  for (FileTable& file : others) {
    align_columns(file, first);
  }
  first.table.other_sign_costs = other_sign_costs_of(files);
  append_rows(first.table, others);
  if (!first.table.has_names && begins_with_names(first.table, first.first_row, wanted)) {
    take_header(first);
  }
  put_back_gap_rows(first.table, files);
  if (first.table.rows() == 0) {
    throw invalid_input(first.name + ": has names of columns and no rows");
  }
  if (first.first_row.empty() ? first.table.has_names : first.first_row.back().empty()) {
    drop_trailing_columns(first.table, wanted);
  }
  return std::move(first.table);
}

}  // namespace gradmill::table
