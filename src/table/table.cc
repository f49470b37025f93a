#include "table/table.h"

#include <cmath>

#include "table/cell_text.h"

namespace gradmill::table {

Cell Column::parse(std::size_t row, std::string_view field, char decimal) {
  const Cell cell = parse_cell(field, decimal, texts);
  spellings.record(row, cell, field, decimal);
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
  given.format.date_format.clear();  // Each column gets the format that training found.
  given.expected.clear();
  for (const Column& column : table.columns) {
    given.expected.push_back(column.name);
  }
  return given;
}

std::vector<Table> split_table(Table whole, std::vector<std::vector<std::uint32_t>> rows) {
  std::vector<Table> parts(rows.size());
  for (std::size_t n = 0; n < parts.size(); ++n) {
    parts[n].has_header = whole.has_header;
    parts[n].origins = std::move(rows[n]);
  }
  for (Column& column : whole.columns) {
    for (Table& part : parts) {
      part.columns.push_back(column.part(part.origins));
    }
    column = {};
  }
  return parts;
}

}  // namespace gradmill::table
