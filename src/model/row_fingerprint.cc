#include "model/row_fingerprint.h"

#include <algorithm>
#include <cmath>
#include <ranges>

#include "base/json_codec.h"
#include "table/profile/row_order.h"

namespace gradmill::model {
namespace {

/// Only rows that are unique in training are evidence, because new rows repeat the others too.
struct RowSketch {
  std::vector<std::uint32_t> hashes{};  ///< The lowest of the unique rows, in ascending order.
  double training_rate = 0;             ///< The probability that a training row is among them.
  double chance_rate = 0;               ///< That of a new row, by the Good-Turing estimate.
};

void visit_fields(MaybeConst<RowSketch> auto& sketch, const auto& field) {
  field("hashes", sketch.hashes);
  field("training_rate", sketch.training_rate);
  field("chance_rate", sketch.chance_rate);
}

/// Leaves out dates, whose spelling depends on the file's format.
std::vector<std::uint64_t> feature_hashes(const Signature& signature, const table::Table& table) {
  std::set<std::string> names = signature.used_columns();
  for (const table::EncodedColumn& column : signature.encoder.columns()) {
    if (const auto* const number = std::get_if<table::NumericInput>(&column.input);
        number != nullptr && !number->date_format.empty()) {
      names.erase(column.name);
    }
  }
  return table::row_hashes(table, std::ranges::to<std::vector>(names));
}

std::uint32_t short_hash(std::uint64_t hash) { return static_cast<std::uint32_t>(hash >> 32U); }

}  // namespace

std::string row_fingerprint(const Signature& signature,
                            const table::Table& table,
                            std::span<const std::uint32_t> rows,
                            std::uint64_t all_rows) {
  constexpr std::size_t kHashesMax = 512;
  const std::vector<std::uint64_t> all = feature_hashes(signature, table);
  std::vector<std::uint32_t> sorted(rows.size());
  std::ranges::transform(
      rows, sorted.begin(), [&](std::uint32_t row) { return short_hash(all[row]); });
  std::ranges::sort(sorted);
  RowSketch sketch;
  double singles = 0;
  double pairs = 0;
  for (std::size_t first = 0, end = 0; first < sorted.size(); first = end) {
    while (end < sorted.size() && sorted[end] == sorted[first]) {
      ++end;
    }
    pairs += end - first == 2 ? 1 : 0;
    if (end - first == 1 && ++singles <= kHashesMax) {
      sketch.hashes.push_back(sorted[first]);
    }
  }
  const auto kept = static_cast<double>(sketch.hashes.size());
  sketch.training_rate = kept / static_cast<double>(all_rows);
  sketch.chance_rate =
      kept / std::max(1.0, singles) * 2 * (pairs + 1) / static_cast<double>(rows.size());
  return encode_json(sketch);
}

double training_row_share(const Signature& signature, const table::Table& table) try {
  if (signature.fingerprint.empty() || table.rows() == 0) {
    return 0;
  }
  auto sketch = decode_json<RowSketch>(signature.fingerprint);
  std::ranges::sort(sketch.hashes);
  const auto matches = static_cast<double>(
      std::ranges::count_if(feature_hashes(signature, table), [&](std::uint64_t hash) {
        return std::ranges::binary_search(sketch.hashes, short_hash(hash));
      }));
  const auto rows = static_cast<double>(table.rows());
  // The rate of chance is itself an estimate, so the matches must be well beyond it.
  const double by_chance = rows * sketch.chance_rate;
  if (!(matches > 1.5 * by_chance + 4 * std::sqrt(by_chance) + 2 && sketch.training_rate > 0)) {
    return 0;
  }
  return std::min(1.0, (matches - by_chance) / (rows * sketch.training_rate));
} catch (const Error&) {
  return 0;
}

}  // namespace gradmill::model
