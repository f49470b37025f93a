#include "table/table.h"

namespace gradmill::table {

std::string Column::original_text(std::size_t row) const {
  return original_cells.size() == 0 ? format_cell(cells[row])
                                    : original_texts.format_cell(original_cells[row]);
}

void Column::add_original_text(std::string_view text) {
  original_cells.push_back(text.empty() ? Cell() : Cell::of_text(original_texts.intern(text)));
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
