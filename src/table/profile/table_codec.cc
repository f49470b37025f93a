#include "table/profile/table_codec.h"

#include <algorithm>
#include <set>

#include "base/binary_codec.h"
#include "base/plain_text.h"

namespace gradmill::table {

/// All but the columns.
auto as_tuple(MaybeConst<Table> auto& table) {
  return std::tie(table.has_header, table.file_ends, table.format, table.delimiter);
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
    column.texts.write(writer);
    column.cells.write(writer);
    column.spellings.write(writer);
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
    column.texts = TextPool::read(reader);
    column.cells = Cells::read(reader, column.texts.size());
    column.spellings = Spellings::read(reader);
    BinaryReader::require(is_utf8(column.name) && names.insert(column.name).second &&
                          column.cells.size() == table.file_ends.back());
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
