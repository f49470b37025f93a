#include "table/table_codec.h"

#include <algorithm>
#include <cmath>
#include <set>

#include "base/binary_codec.h"
#include "base/plain_text.h"

namespace gradmill {

auto as_tuple(MaybeConst<Diagnostic> auto& note) {
  return std::tie(note.code,
                  note.option,
                  note.column,
                  note.message,
                  note.remedy.option,
                  note.remedy.value,
                  note.remedy.advice);
}

}  // namespace gradmill

namespace gradmill::table {

auto as_tuple(MaybeConst<TextFormat> auto& format) {
  return std::tie(format.delimiter,
                  format.decimal,
                  format.has_header,
                  format.encoding,
                  format.na_values,
                  format.prefers_decimal_comma,
                  format.date_format);
}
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

std::string encode_table(const Table& table) {
  BinaryWriter writer;
  writer.write(table);
  writer.write(std::uint64_t{table.columns.size()});
  for (const Column& column : table.columns) {
    writer.write(column.name);
    writer.write(std::uint64_t{column.texts.size()});
    for (std::uint32_t n = 0; n < column.texts.size(); ++n) {
      writer.write(column.texts[n]);
    }
    writer.write(column.cells);
    const bool has_spellings =
        !column.spellings.has_plain_numbers() || column.spellings.literals().size() > 0;
    writer.write(has_spellings);
    for (std::size_t row = 0; has_spellings && row < column.cells.size(); ++row) {
      if (!column.cells[row].is_text()) {
        writer.write(column.original_text(row));
      }
    }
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
    for (auto left = reader.next<std::uint64_t>(); left > 0; --left) {
      static_cast<void>(column.texts.intern(reader.next<std::string>()));
    }
    const auto cells = reader.next<std::vector<Cell>>();
    const auto is_valid = [&](Cell cell) {
      return cell.is_text() ? cell.text() < column.texts.size()
                            : cell.is_missing() || std::isfinite(cell.number());
    };
    BinaryReader::require(is_utf8(column.name) && names.insert(column.name).second &&
                          cells.size() == table.file_ends.back() &&
                          std::ranges::all_of(cells, is_valid));
    column.cells = Cells(cells);
    const bool has_spellings = reader.next<bool>();
    for (std::size_t row = 0; has_spellings && row < cells.size(); ++row) {
      if (!cells[row].is_text()) {
        column.spellings.record(row, cells[row], reader.next<std::string>());
      }
    }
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
