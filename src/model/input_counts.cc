#include "model/input_counts.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <cstring>
#include <map>
#include <span>
#include <utility>

#include "base/overload.h"

namespace gradmill::model {
namespace {

/// Adds the numbers within a column's range to their bins, like ColumnProfile::kind_of_number(),
/// and passes the other cells to `other`. A running total for each edge stays in vector registers.
void count_in_range(std::span<const table::Cell* const> rows,
                    std::size_t column,
                    const ColumnProfile& usual,
                    InputCounts::Column& counts,
                    const auto& other) {
  using Floats = float __attribute__((vector_size(16)));
  using Integers = std::int32_t __attribute__((vector_size(16)));
  constexpr std::size_t kVectors = (InputCounts::kBins + 3) / 4;
  std::array<float, 4 * kVectors> padded{};
  padded.fill(NAN);  // No number reaches it.
  std::ranges::copy(usual.edges, padded.begin());
  const auto edges = std::bit_cast<std::array<Floats, kVectors>>(padded);
  const auto minimum = static_cast<float>(usual.minimum);
  const auto maximum = static_cast<float>(usual.maximum);
  std::array<Integers, kVectors> totals{};
  std::int32_t remaining = 0;
  for (const table::Cell* const row : rows) {
    // It is NaN unless the cell is a number.
    if (const auto x = static_cast<float>(row[column].number()); x >= minimum && x <= maximum)
        [[likely]] {
      ++remaining;
#pragma GCC unroll 4
      for (std::size_t n = 0; n < kVectors; ++n) {
        totals[n] -= x >= edges[n];  // A true lane is -1.
      }
    } else {
      other(row[column]);
    }
  }
  const auto at_least = std::bit_cast<std::array<std::int32_t, 4 * kVectors>>(totals);
  for (std::size_t bin = 0; bin < InputCounts::kBins; ++bin) {
    const std::int32_t higher = std::min(remaining, at_least[bin]);
    counts[InputCounts::kFirstBin + bin] +=
        static_cast<std::uint64_t>(std::exchange(remaining, higher) - higher);
  }
}

/// Runs on every cell of every online request, so kind_of_value() is inlined.
[[gnu::flatten]] InputCounts count_records(const Signature& signature, const RecordRows& batch) {
  const std::vector<table::EncodedColumn>& known = signature.encoder.columns();
  const std::vector<ColumnProfile>& usual = signature.training.columns;
  std::vector<const table::Cell*> rows;
  rows.reserve(batch.rows);
  for (std::size_t row = 0; row < batch.rows; ++row) {
    if (!std::ranges::binary_search(batch.incomplete, row)) {
      rows.push_back(batch.cells->cells.data() + row * known.size());
    }
  }
  InputCounts counts = {rows.size(), std::vector<InputCounts::Column>(usual.size())};
  for (std::size_t k = 0; k < usual.size(); ++k) {
    const auto count = [&](table::Cell cell) {
      ++counts.columns[k][kind_of_value(cell, batch.cells->texts, known[k], usual[k])];
    };
    if (rows.size() > 1 && std::holds_alternative<table::NumericInput>(known[k].input)) {
      count_in_range(rows, k, usual[k], counts.columns[k], count);
    } else {
      std::ranges::for_each(rows, count, [k](const table::Cell* row) { return row[k]; });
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

std::vector<std::uint32_t> count_predictions(const ColumnProfile& usual,
                                             const PredictionsView& predictions,
                                             InputCounts::Column& counts) {
  // Reads the arrays directly, because the view's accessors are too slow for large requests.
  const std::size_t stride = predictions.layout.value_bytes();
  const std::size_t rows = predictions.rows();
  if (predictions.layout.target_count > 0) {
    for (std::size_t row = 0; row < rows; ++row) {
      double value = 0;
      std::memcpy(&value, &predictions.values[row * stride], sizeof value);
      counts[usual.kind_of_number(value)] += std::isnan(value) ? 0U : 1U;  // NaN marks an error.
    }
    return {};
  }
  std::vector<std::uint32_t> classes;
  for (std::size_t row = 0; row < rows && !predictions.classes.empty(); ++row) {
    float probability = 0;
    std::uint16_t index = 0;
    std::memcpy(&probability, &predictions.values[row * stride], sizeof probability);
    std::memcpy(&index, &predictions.classes[row * sizeof index], sizeof index);
    if (!std::isnan(probability)) {
      if (index >= classes.size()) [[unlikely]] {
        classes.resize(index + 1U);
      }
      ++classes[index];
    }
  }
  for (std::size_t index = 0; index < classes.size(); ++index) {
    if (classes[index] > 0) {
      counts[usual.kind_of_category(index)] += classes[index];
    }
  }
  return classes;
}

InputCounts count_inputs(const Signature& signature, const Batch& batch) {
  return std::visit(
      Overload{[](const RawRows& /*rows*/) { return InputCounts(); },
               [&](const TableRows& rows) { return count_table_rows(signature, rows); },
               [&](const RecordRows& rows) {
                 return rows.counts != nullptr ? *rows.counts : count_records(signature, rows);
               }},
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
