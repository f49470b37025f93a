#include "table/profile/row_order.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <map>
#include <numeric>
#include <span>

#include "base/checksum.h"
#include "table/date_text.h"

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

/// Hashes the cells of a column. A date has one hash in all notations: that of its ISO 8601 text.
class CellKeys {
 public:
  explicit CellKeys(const Column& column) : column_(&column), of_texts_(column.texts.size()) {
    for (std::uint32_t n = 0; n < of_texts_.size(); ++n) {
      of_texts_[n] = date_key(column.texts.prefix(n)).value_or(column.texts.key(n));
    }
  }

  [[nodiscard]] std::uint64_t operator[](std::size_t row) const {
    const Cell cell = column_->cells[row];
    if (cell.is_text()) {
      return of_texts_[cell.text()];
    }
    const auto bits = std::bit_cast<std::uint64_t>(cell);
    return cell.is_missing() || column_->date_format.empty()
               ? bits
               : date_key(column_->format_cell(cell)).value_or(bits);
  }

 private:
  [[nodiscard]] std::optional<std::uint64_t> date_key(std::string_view text) const {
    const std::string& format = column_->date_format;
    const std::optional<DateTime> time = format.empty() ? std::nullopt : parse_date(text, format);
    return time ? std::optional(checksum(iso_text({time->local}))) : std::nullopt;
  }

  const Column* column_;
  std::vector<std::uint64_t> of_texts_;
};

/// Mixes the values of `columns` into `keys`, the hashes of the rows from `first` on.
void add_to_keys(std::span<const CellKeys> columns,
                 std::size_t first,
                 std::span<std::uint64_t> keys) {
  for (const CellKeys& column : columns) {
    for (std::size_t n = 0; n < keys.size(); ++n) {
      keys[n] = mixed(keys[n] * 3 + column[first + n]);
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
  std::vector<CellKeys> hashed;
  for (std::size_t n = 0; n < table.columns.size(); ++n) {
    if (schema.columns[n].is_used || schema.weight == n || schema.group == n || schema.time == n) {
      hashed.emplace_back(table.columns[n]);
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
  std::vector<CellKeys> hashed;
  for (const std::string& name : names) {
    if (const auto found = by_name.find(name); found != by_name.end()) {
      hashed.emplace_back(*found->second);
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
