#include "table/profile/row_order.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <map>
#include <numeric>
#include <span>

namespace gradmill::table {
namespace {

/// The finaliser of SplitMix64: Steele et al., Fast Splittable Pseudorandom Number Generators,
/// 2014.
std::uint64_t mixed(std::uint64_t value) {
  value = (value ^ (value >> 30U)) * 0xBF58476D1CE4E5B9U;
  value = (value ^ (value >> 27U)) * 0x94D049BB133111EBU;
  return value ^ (value >> 31U);
}

constexpr std::size_t kHashedRows = 4096;  // Rows whose hashes stay in the processor's cache.

/// Mixes the values of `columns` into `keys`, the hashes of the rows from `first` on.
void add_to_keys(std::span<const Column* const> columns,
                 std::size_t first,
                 std::span<std::uint64_t> keys) {
  for (const Column* const column : columns) {
    for (std::size_t n = 0; n < keys.size(); ++n) {
      const Cell cell = column->cells[first + n];
      const std::uint64_t of_cell =
          cell.is_text() ? column->texts.key(cell.text()) : std::bit_cast<std::uint64_t>(cell);
      keys[n] = mixed(keys[n] * 3 + of_cell);
    }
  }
}

/// Three-way comparison of two non-missing cells. Numbers sort before strings.
int compared(const Column& column, Cell a, Cell b) {
  if (a.is_text() != b.is_text()) {
    return a.is_text() ? 1 : -1;
  }
  if (a.is_text()) {
    return column.texts.compare(a.text(), b.text());
  }
  return a.number() < b.number() ? -1 : a.number() > b.number() ? 1 : 0;
}

/// A row index stored with its sort keys, so that comparisons avoid decoding and cache misses.
struct KeyedRow {
  Cell target;
  std::uint64_t key = 0;
  std::uint32_t row = 0;
};

}  // namespace

std::vector<std::uint32_t> canonical_row_order(const Table& table, const Schema& schema) {
  std::vector<const Column*> hashed;
  for (std::size_t n = 0; n < table.columns.size(); ++n) {
    if (schema.columns[n].is_used || schema.weight == n || schema.group == n || schema.time == n) {
      hashed.push_back(&table.columns[n]);
    }
  }
  const auto has_missing_label = [&](std::uint32_t row) {
    return std::any_of(schema.targets.begin(), schema.targets.end(), [&](std::size_t target) {
      return !schema.is_label(table.columns[target].cells[row]);
    });
  };
  const Column& target = table.columns[schema.targets.front()];
  std::vector<KeyedRow> keyed;
  keyed.reserve(table.rows());
  std::vector<std::uint64_t> keys;
  for (std::uint32_t row = 0; row < table.rows(); ++row) {
    if (row % kHashedRows == 0) {
      keys.assign(std::min(kHashedRows, table.rows() - row), 0);
      add_to_keys(hashed, row, keys);
    }
    if (!has_missing_label(row) && target.cells[row] != schema.total &&
        (!schema.weight || table.columns[*schema.weight].cells[row].number() > 0)) {
      keyed.push_back({target.cells[row], keys[row % kHashedRows], row});
    }
  }
  std::sort(keyed.begin(), keyed.end(), [&](const KeyedRow& a, const KeyedRow& b) {
    const int order = a.target == b.target ? 0 : compared(target, a.target, b.target);
    return order != 0 ? order < 0 : a.key < b.key;
  });
  std::vector<std::uint32_t> rows(keyed.size());
  for (std::size_t n = 0; n < rows.size(); ++n) {
    rows[n] = keyed[n].row;
  }
  return rows;
}

std::vector<std::uint64_t> row_hashes(const Table& table, const std::vector<std::string>& names) {
  std::map<std::string_view, const Column*> by_name;
  for (const Column& column : table.columns) {
    by_name.emplace(column.name, &column);
  }
  std::vector<const Column*> hashed;
  for (const std::string& name : names) {
    if (const auto found = by_name.find(name); found != by_name.end()) {
      hashed.push_back(found->second);
    }
  }
  std::vector<std::uint64_t> keys(table.rows());
  for (std::size_t row = 0; row < keys.size(); row += kHashedRows) {
    add_to_keys(
        hashed, row, std::span(keys).subspan(row, std::min(kHashedRows, keys.size() - row)));
  }
  return keys;
}

}  // namespace gradmill::table
