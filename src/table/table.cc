#include "table/table.h"

#include <cmath>

#include <fmt/core.h>

#include "base/plain_text.h"
#include "table/cell_text.h"

namespace gradmill::table {

std::string RowOrigins::describe(std::size_t row) const {
  const Origin origin = rows.at(row);
  if (unit == Unit::kRowOfTable) {
    return fmt::format("row {}", origin.number);
  }
  return fmt::format("{} {} of {}",
                     unit == Unit::kLineOfFile ? "line" : "row",
                     origin.number,
                     plain_line(paths.at(origin.file)));
}

std::string Column::row_name(std::size_t row) const {
  return origins != nullptr ? origins->describe(row) : fmt::format("row {}", row + 1);
}

Cell Column::parse(std::size_t row, std::string_view field, bool is_exact) {
  const Cell cell = parse_cell(field, texts);
  spellings.record(row, cell, field, is_exact);
  return cell;
}

void Column::reinterpret(const std::function<Cell(Cell, std::size_t)>& meaning) {
  Cells new_cells;
  Spellings new_spellings;
  std::vector<Cell> run;
  for (std::size_t row = 0; row < cells.size(); ++row) {
    const Cell cell = cells[row];
    if (run.emplace_back(meaning(cell, row)) == cell) {
      new_spellings.copy(row, cell, spellings);
    } else {
      new_spellings.record(row, run.back(), original_text(row));
    }
    if (run.size() == Cells::kChunkCells) {
      new_cells.append(std::exchange(run, {}));
    }
  }
  new_cells.append(run);
  cells = std::move(new_cells);
  spellings = std::move(new_spellings);
}

void Column::restore_text() {
  // Such a number already formats as its text, and is cheaper to keep than a string.
  const auto is_settled = [](Cell cell) {
    return !cell.is_number() ||
           (std::abs(cell.number()) < 1e15 && cell.number() == std::floor(cell.number()));
  };
  if (spellings.has_plain_numbers() && spellings.literals().size() == 0 &&
      std::all_of(cells.begin(), cells.end(), is_settled)) {
    return;
  }
  reinterpret([&](Cell cell, std::size_t row) {
    return cell.is_text() ? cell : name_cell(cell, original_text(row), texts);
  });
}

Column Column::part(std::span<const std::uint32_t> rows) const {
  Column part;
  part.name = name;
  part.date_format = date_format;
  std::vector<Cell> chosen(rows.size());
  for (std::size_t n = 0; n < rows.size(); ++n) {
    const Cell cell = cells[rows[n]];
    chosen[n] = cell.is_text() ? Cell::of_text(part.texts.intern(texts[cell.text()])) : cell;
  }
  part.cells = Cells(chosen);
  return part;
}

ReadOptions options_like(const Table& table, ReadOptions given) {
  given.explicit_options.clear();  // The further rows may have another file format.
  given.format = given.format.with_defaults(table.format);
  given.format.date_format.clear();  // Each column gets the notation that training found.
  given.format.decimal.reset();
  given.expected.clear();
  for (const Column& column : table.columns) {
    given.expected.push_back(column.name);
  }
  return given;
}

Table select_rows(const Table& table, std::span<const std::uint32_t> rows) {
  Table selected = {.columns = {},
                    .has_header = table.has_header,
                    .file_ends = {rows.size()},
                    .format = table.format,
                    .delimiter = table.delimiter};
  for (const Column& column : table.columns) {
    Spellings& spellings = selected.columns.emplace_back(column.part(rows)).spellings;
    if (column.spellings.is_uniform()) {
      spellings = column.spellings;
      continue;
    }
    for (std::size_t n = 0; n < rows.size(); ++n) {
      const Cell cell = column.cells[rows[n]];
      spellings.restore(
          n, cell, column.spellings.style(rows[n], cell), column.spellings.literals());
    }
  }
  return selected;
}

void set_origins(Table& table, const std::shared_ptr<const RowOrigins>& origins) {
  for (Column& column : table.columns) {
    column.origins = origins;
  }
}

}  // namespace gradmill::table
