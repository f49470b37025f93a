#include "table/table_codec.h"

#include <algorithm>
#include <cmath>
#include <set>

#include "base/binary_codec.h"
#include "base/plain_text.h"

namespace gradmill::table {

/// All but the columns.
auto as_tuple(MaybeConst<Table> auto& table) {
  return std::tie(table.has_header, table.file_ends, table.notes, table.format);
}
auto as_tuple(MaybeConst<ValueFrequency> auto& count) { return std::tie(count.value, count.rows); }
auto as_tuple(MaybeConst<ColumnSummary> auto& column) {
  return std::tie(column.name,
                  column.type,
                  column.missing,
                  column.values,
                  column.minimum,
                  column.maximum,
                  column.most_frequent,
                  column.is_used);
}
auto as_tuple(MaybeConst<Schema> auto& schema) {
  return std::tie(schema.rows,
                  schema.columns,
                  schema.targets,
                  schema.task,
                  schema.classes,
                  schema.notes,
                  schema.warnings,
                  schema.target_classes);
}

namespace {

/// A row whose style differs from that of the previous number, string or missing value.
struct StyleChange {
  std::uint64_t row = 0;
  Cell style;
};

void write_pool(const TextPool& texts, BinaryWriter& writer) {
  writer.write(std::uint64_t{texts.size()});
  for (std::uint32_t n = 0; n < texts.size(); ++n) {
    writer.write(texts[n]);
  }
}

TextPool read_pool(BinaryReader& reader) {
  TextPool texts;
  for (auto left = reader.next<std::uint64_t>(); left > 0; --left) {
    static_cast<void>(texts.intern(reader.next<std::string>()));
  }
  return texts;
}

void write_spellings(const Column& column, BinaryWriter& writer) {
  std::vector<StyleChange> changes;
  std::array<Cell, 3> last{};
  for (std::size_t row = 0; row < column.cells.size(); ++row) {
    const Cell cell = column.cells[row];
    const Cell style = column.spellings.style(row, cell);
    if (std::exchange(last[cell.is_number() ? 0 : cell.is_text() ? 1 : 2], style) != style) {
      changes.push_back({row, style});
    }
  }
  write_pool(column.spellings.literals(), writer);
  writer.write(changes);
}

void read_spellings(BinaryReader& reader, Column& column) {
  constexpr double kNotationCodes = 0x1p24;
  const TextPool literals = read_pool(reader);
  std::uint64_t previous = 0;
  for (const auto& [row, style] : reader.next<std::vector<StyleChange>>()) {
    BinaryReader::require(
        row >= std::exchange(previous, row) && row < column.cells.size() &&
        (!style.is_text() || style.text() < literals.size()) &&
        (!style.is_number() || (style.number() >= 0 && style.number() < kNotationCodes)));
    column.spellings.restore(row, column.cells[row], style, literals);
  }
}

}  // namespace

std::string encode_table(const Table& table) {
  BinaryWriter writer;
  writer.write(table);
  writer.write(std::uint64_t{table.columns.size()});
  for (const Column& column : table.columns) {
    writer.write(column.name);
    write_pool(column.texts, writer);
    writer.write(column.cells);
    write_spellings(column, writer);
  }
  return std::move(writer.bytes);
}

Table decode_table(std::string_view bytes) {
  BinaryReader reader{bytes};
  auto table = reader.next<Table>();
  table.format.check();
  BinaryReader::require(!table.file_ends.empty() && std::ranges::is_sorted(table.file_ends));
  std::set<std::string> names;
  for (auto columns = reader.next<std::uint64_t>(); columns > 0; --columns) {
    Column& column = table.columns.emplace_back();
    reader.read(column.name);
    column.texts = read_pool(reader);
    const auto cells = reader.next<std::vector<Cell>>();
    const auto is_valid = [&](Cell cell) {
      return cell.is_text() ? cell.text() < column.texts.size()
                            : cell.is_missing() || std::isfinite(cell.number());
    };
    BinaryReader::require(is_utf8(column.name) && names.insert(column.name).second &&
                          cells.size() == table.file_ends.back() &&
                          std::ranges::all_of(cells, is_valid));
    column.cells = Cells(cells);
    read_spellings(reader, column);
  }
  BinaryReader::require(table.rows() > 0);
  return table;
}

std::string encode_schema(const Schema& schema) { return encode_binary(schema); }

Schema decode_schema(std::string_view bytes) {
  auto schema = decode_binary<Schema>(bytes);
  BinaryReader::require(!schema.targets.empty() &&
                        std::ranges::max(schema.targets) < schema.columns.size());
  for (const ColumnSummary& column : schema.columns) {
    BinaryReader::require(static_cast<std::size_t>(column.type) < kColumnTypeNames.size());
  }
  return schema;
}

}  // namespace gradmill::table
