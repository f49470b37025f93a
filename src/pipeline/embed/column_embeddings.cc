#include "pipeline/embed/column_embeddings.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/error.h"
#include "base/formats/text.h"

namespace gradmill::pipeline {
namespace {

std::vector<const table::Column*> embedded_columns_in(const table::Table& table,
                                                      const std::vector<std::string>& names) {
  std::vector<const table::Column*> columns;
  for (const std::string& name : names) {
    const auto found = std::ranges::find(table.columns, name, &table::Column::name);
    if (found == table.columns.end()) {
      throw invalid_input("the table has no text column " + formats::in_quotes(name));
    }
    columns.push_back(&*found);
  }
  return columns;
}

}  // namespace

std::set<std::string> cell_values(const table::Table& table,
                                  const std::vector<std::string>& columns) {
  std::set<std::string> values;
  for (const table::Column* const column : embedded_columns_in(table, columns)) {
    for (const table::Cell cell : column->cells) {
      values.insert(column->format_cell(cell));
    }
  }
  return values;
}

void ColumnEmbeddings::append_to(ml::Shard& shard,
                                 const table::Table& table,
                                 std::span<const std::uint32_t> rows,
                                 const std::vector<std::string>& columns) const {
  if (columns.empty()) {
    return;
  }
  const std::vector<const table::Column*> sources = embedded_columns_in(table, columns);
  const std::size_t features = shard.features + sources.size() * width;
  std::vector<float> values;
  values.reserve(rows.size() * features);
  for (std::size_t n = 0; n < rows.size(); ++n) {
    for (std::size_t k = 0; k < shard.features; ++k) {
      values.push_back(shard.value(n, k));
    }
    for (const table::Column* const column : sources) {
      const std::span<const float> embedding =
          embedding_of(column->format_cell(column->cells[rows[n]]));
      values.insert(values.end(), embedding.begin(), embedding.end());
    }
  }
  shard.features = static_cast<std::uint32_t>(features);
  shard.values = std::move(values);
}

}  // namespace gradmill::pipeline
