#include "table/table.h"

namespace gradmill::table {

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
