#include "model/monitoring/input_counts.h"

#include <algorithm>
#include <cstring>
#include <map>

#include "base/overload.h"

namespace gradmill::model {
namespace {

/// Runs on every cell of every online request, so kind_of_value() is inlined.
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
      ++counts.columns[k][kind_of_value(cell, batch.cells->texts, known[k], usual[k])];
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
      ++counts.columns[k][kind_of_value(
          columns[k]->cells[row], columns[k]->texts, known[k], usual[k])];
    }
  }
  return counts;
}

}  // namespace

std::size_t kind_of_value(table::Cell cell,
                          const table::TextPool& texts,
                          const table::EncodedColumn& known,
                          const ColumnProfile& usual) {
  const auto* const number = std::get_if<table::NumericInput>(&known.input);
  if (number != nullptr && cell.is_number()) [[likely]] {
    return usual.kind_of_number(cell.number());
  }
  if (cell.is_missing() ||
      (number != nullptr && number->treats_as_missing(texts.prefix(cell.text())))) {
    return InputCounts::kMissing;
  }
  if (const auto* const category = std::get_if<table::CategoricalInput>(&known.input)) {
    const std::optional<std::size_t> index = category->find(texts.format_cell(cell));
    return index ? usual.kind_of_category(*index) : std::size_t{InputCounts::kUnknown};
  }
  return InputCounts::kFirstBin;
}

void count_predictions(const ColumnProfile& usual,
                       const PredictionsView& predictions,
                       InputCounts::Column& counts) {
  // Reads the arrays directly, because the view's accessors are too slow for large requests.
  const std::size_t stride = predictions.layout.value_bytes();
  for (std::size_t row = 0, rows = predictions.rows(); row < rows; ++row) {
    if (predictions.layout.target_count > 0) {
      double value = 0;
      std::memcpy(&value, &predictions.values[row * stride], sizeof value);
      counts[usual.kind_of_number(value)] += std::isnan(value) ? 0U : 1U;  // NaN marks an error.
    } else if (!predictions.classes.empty()) {
      float probability = 0;
      std::uint16_t index = 0;
      std::memcpy(&probability, &predictions.values[row * stride], sizeof probability);
      std::memcpy(&index, &predictions.classes[row * sizeof index], sizeof index);
      counts[usual.kind_of_category(index)] += std::isnan(probability) ? 0U : 1U;
    }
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
#pragma GCC unroll 16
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
