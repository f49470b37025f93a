#include "model/monitoring/input_counts.h"

#include <algorithm>
#include <map>

#include "base/overload.h"

namespace gradmill::model {
namespace {

/// Runs on every cell of every online request, so count_value() is inlined.
[[gnu::flatten]] InputCounts count_records(const Signature& signature, const RecordRows& batch) {
  const std::vector<table::EncodedColumn>& known = signature.encoder.columns();
  const std::vector<ColumnProfile>& usual = signature.training.columns;
  InputCounts counts = {0, std::vector<InputCounts::Column>(usual.size())};
  for (std::size_t row = 0; row < batch.rows; ++row) {
    if (std::ranges::binary_search(batch.incomplete, row)) {
      continue;
    }
    ++counts.rows;
    for (std::size_t k = 0; k < usual.size(); ++k) {
      const table::Cell cell = batch.cells->cells[row * known.size() + k];
      count_value(cell, batch.cells->texts, known[k], usual[k], counts.columns[k]);
    }
  }
  return counts;
}

InputCounts count_table_rows(const Signature& signature, const TableRows& batch) {
  const std::vector<table::EncodedColumn>& known = signature.encoder.columns();
  const std::vector<ColumnProfile>& usual = signature.training.columns;
  const auto columns = monitored_columns(signature.encoder, *batch.table);
  if (columns.size() != usual.size()) {
    return {};
  }
  Rows rows(batch.rows.begin(), batch.rows.end());
  std::erase_if(rows, [&](auto row) { return std::ranges::binary_search(batch.incomplete, row); });
  InputCounts counts = {rows.size(), std::vector<InputCounts::Column>(usual.size())};
  for (std::size_t k = 0; k < usual.size(); ++k) {
    for (const std::uint32_t row : rows) {
      count_value(columns[k]->cells[row], columns[k]->texts, known[k], usual[k], counts.columns[k]);
    }
  }
  return counts;
}

}  // namespace

void count_value(table::Cell cell,
                 const table::TextPool& texts,
                 const table::EncodedColumn& known,
                 const ColumnProfile& usual,
                 InputCounts::Column& counts,
                 std::uint64_t times) {
  const auto count = [&](InputCounts::Kind kind, bool applies) {
    if (applies) [[unlikely]] {
      counts[kind] += times;
    }
  };
  const auto* const number = std::get_if<table::NumericInput>(&known.input);
  if (number != nullptr && cell.is_number()) {
    constexpr double kFar = 2;  // Otherwise, the first rows of a sorted table would be unusual.
    const double x = cell.number();
    // Unlike the other kinds, this one is common, so a branch would be mispredicted.
    counts[InputCounts::kNonZero] += times * static_cast<std::uint64_t>(x != 0);
    count(InputCounts::kBelow, x < usual.minimum);
    count(InputCounts::kAbove, x > usual.maximum);
    count(InputCounts::kSmall, kFar * std::abs(x) < usual.small && x != 0);
    count(InputCounts::kLarge, std::abs(x) > kFar * usual.large);
  } else if (cell.is_missing()) {
    count(InputCounts::kMissing, true);
  } else if (number != nullptr) {
    count(InputCounts::kMissing, number->treats_as_missing(texts.prefix(cell.text())));
  } else if (const auto* const category = std::get_if<table::CategoricalInput>(&known.input)) {
    count(InputCounts::kUnknown, !category->find(texts.format_cell(cell)));
  }
}

InputCounts count_inputs(const Signature& signature, const Batch& batch) {
  return std::visit(
      Overload{[](const RawRows& /*rows*/) { return InputCounts(); },
               [&](const TableRows& rows) { return count_table_rows(signature, rows); },
               [&](const RecordRows& rows) { return count_records(signature, rows); }},
      batch);
}

std::vector<const table::Column*> monitored_columns(const table::Encoder& encoder,
                                                    const table::Table& table) {
  std::map<std::string_view, const table::Column*> by_name;
  for (const table::Column& column : table.columns) {
    by_name.emplace(column.name, &column);
  }
  std::vector<const table::Column*> columns(std::min(encoder.columns().size(), kMonitoredMax));
  for (std::size_t k = 0; k < columns.size(); ++k) {
    columns[k] = by_name[encoder.columns()[k].name];
    if (columns[k] == nullptr) {
      return {};
    }
  }
  return columns;
}

void add_counts(InputCounts& total, const InputCounts& part) {
  total.rows += part.rows;
  total.columns.resize(std::max(total.columns.size(), part.columns.size()));
  for (std::size_t k = 0; k < part.columns.size(); ++k) {
    const InputCounts::Column added = part.columns[k];  // A copy cannot alias, so this vectorises.
#pragma GCC unroll 8
    for (std::size_t kind = 0; kind < added.size(); ++kind) {
      total.columns[k][kind] += added[kind];
    }
  }
}

void rescale_counts(InputCounts& counts, std::uint64_t rows) {
  for (InputCounts::Column& column : counts.columns) {
    for (std::uint64_t& count : column) {
      count = count * rows / counts.rows;
    }
  }
  counts.rows = rows;
}

}  // namespace gradmill::model
