#include "model/text_rows.h"

#include <algorithm>
#include <set>
#include <vector>

#include "base/error.h"
#include "base/formats/text.h"

namespace gradmill::model {
namespace {

std::vector<const table::Column*> text_columns_in(const table::Table& table,
                                                  const Signature& signature) {
  std::vector<const table::Column*> columns;
  for (const std::string& name : signature.text_columns) {
    const auto found = std::ranges::find(table.columns, name, &table::Column::name);
    if (found == table.columns.end()) {
      throw invalid_input("the table has no column " + formats::in_quotes(name) +
                          ", which the model requires");
    }
    columns.push_back(&*found);
  }
  return columns;
}

void check_takes_tables(const Signature& signature) {
  if (signature.text_columns.empty()) {
    throw invalid_input(signature.backbone->input == InputKind::kImage
                            ? "the model takes images, not table rows"
                            : "the model takes texts, not table rows");
  }
}

/// `features` is [rows, encoded features], and `texts` is [rows, text columns].
ItemBatch pack_text_rows(const Signature& signature,
                         std::span<const float> features,
                         std::span<const std::string> texts) {
  const std::size_t columns = signature.text_columns.size();
  const std::size_t width = signature.encoder.features();
  ItemBatch batch;
  for (std::size_t row = 0; row < texts.size() / columns; ++row) {
    if (signature.takes_items()) {
      batch.add({.bytes = texts[row]});
      continue;
    }
    ItemBatch parts;
    parts.add({.bytes = {reinterpret_cast<const char*>(features.data() + row * width),
                         width * sizeof(float)}});
    for (const std::string& text : texts.subspan(row * columns, columns)) {
      parts.add({.bytes = text});
    }
    batch.add({.bytes = parts.records});
  }
  return batch;
}

}  // namespace

void Signature::name_columns(table::Table& table) const {
  if (!backbone && text_columns.empty()) {
    encoder.name_columns(table);
    return;
  }
  check_takes_tables(*this);
  std::set<std::string_view> used(text_columns.begin(), text_columns.end());
  for (const table::EncodedColumn& column : encoder.columns()) {
    used.insert(column.name);
  }
  // When columns are matched by position, texts count as feature columns.
  std::vector<table::EncodedColumn> inputs;
  for (const std::string& name : encoder.header().names) {
    if (used.contains(name)) {
      inputs.emplace_back().name = name;
    }
  }
  table::Encoder(encoder.header(), std::move(inputs)).name_columns(table);
  static_cast<void>(text_columns_in(table, *this));
}

ItemBatch Signature::items(const table::Table& table, std::span<const std::uint32_t> rows) const {
  check_takes_tables(*this);
  const std::vector<const table::Column*> columns = text_columns_in(table, *this);
  std::vector<std::string> texts;
  texts.reserve(rows.size() * columns.size());
  for (const std::uint32_t row : rows) {
    for (const table::Column* const column : columns) {
      texts.push_back(column->format_cell(column->cells[row]));
    }
  }
  return pack_text_rows(*this, encoder.encode(table, rows), texts);
}

ItemBatch record_items(const Signature& signature,
                       const RecordRows& records,
                       std::size_t first,
                       std::size_t count) {
  check_takes_tables(signature);
  const std::size_t columns = signature.text_columns.size();
  if (records.texts.size() != records.rows * columns) {
    throw invalid_input("the model requires the text column " +
                        formats::in_quotes(signature.text_columns.front()));
  }
  const table::Encoder& encoder = signature.encoder;
  return pack_text_rows(signature,
                        encoder.columns().empty() ? std::vector<float>()
                                                  : encoder.encode(*records.cells, first, count),
                        records.texts.subspan(first * columns, count * columns));
}

}  // namespace gradmill::model
