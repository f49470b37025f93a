#include "table/table.h"

#include <algorithm>
#include <cmath>

#include "base/number_text.h"

namespace gradmill::table {

std::uint32_t& TextPool::slot_of(std::string_view text) {
  const std::size_t mask = slots_.size() - 1;
  std::size_t at = std::hash<std::string_view>()(text) & mask;
  while (slots_[at] != 0 && texts_[slots_[at] - 1] != text) {
    at = (at + 1) & mask;
  }
  return slots_[at];
}

std::uint32_t TextPool::place_of(std::string_view text) {
  if (2 * texts_.size() >= slots_.size()) {
    slots_.assign(std::max<std::size_t>(2 * slots_.size(), 4), 0);
    for (std::uint32_t place = 0; place < texts_.size(); ++place) {
      slot_of(texts_[place]) = place + 1;
    }
  }
  std::uint32_t& slot = slot_of(text);
  if (slot == 0) {
    texts_.emplace_back(text);
    slot = static_cast<std::uint32_t>(texts_.size());
  }
  return slot - 1;
}

std::string TextPool::in_words(Cell cell) const {
  if (cell.is_gap()) {
    return "";
  }
  if (cell.is_text()) {
    return texts_[cell.text()];
  }
  // The shortest form of 100000 is 1e+05, which nobody would know for a label.
  const double number = cell.number();
  const bool is_whole = std::abs(number) < 1e15 && number == std::floor(number);
  return is_whole ? std::to_string(static_cast<std::int64_t>(number)) : number_text(number);
}

Column Column::part(std::span<const std::uint32_t> rows) const {
  Column part;
  part.name = name;
  std::vector<Cell> chosen(rows.size());
  for (std::size_t n = 0; n < rows.size(); ++n) {
    const Cell cell = cells[rows[n]];
    chosen[n] = cell.is_text() ? Cell::of_text(part.texts.place_of(texts[cell.text()])) : cell;
  }
  part.cells = Cells(chosen);
  return part;
}

std::vector<Table> split_up(Table whole, std::vector<std::vector<std::uint32_t>> rows) {
  std::vector<Table> parts(rows.size());
  for (std::size_t n = 0; n < parts.size(); ++n) {
    parts[n].has_names = whole.has_names;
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
