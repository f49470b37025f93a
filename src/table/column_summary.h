// What a column holds, by all of its rows.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "table/table.h"
#include "table/value_counts.h"

namespace gradmill::table {

enum class ColumnType {
  kNumber,      ///< Stray words among the numbers count as gaps.
  kCategory,    ///< One of a few words, or numbers and words.
  kDate,        ///< Dates, times, or both; stray words count as gaps.
  kText,        ///< Sentences and names: hardly a row has that of another.
  kIdentifier,  ///< Codes that hardly two rows have in common, or the number of the row.
  kConstant,    ///< The same in all rows, or nothing at all.
};
inline constexpr std::array<std::string_view, 6> kColumnTypeNames = {
    "number", "category", "date", "text", "identifier", "constant"};

/// Whether a model can learn from such a column.
[[nodiscard]] constexpr bool is_feature(ColumnType type) {
  return type == ColumnType::kNumber || type == ColumnType::kCategory || type == ColumnType::kDate;
}

/// How often a value is there, by what people write for it.
struct ValueRows {
  std::string value;
  std::uint64_t rows = 0;
};

struct ColumnSummary {
  std::string name;
  ColumnType type = ColumnType::kNumber;
  std::uint64_t gaps = 0;    ///< Rows without a value.
  std::uint64_t values = 0;  ///< Different ones.
  std::string least;         ///< Of numbers and dates; else empty.
  std::string largest;
  std::vector<ValueRows> commonest;  ///< Of all others: the first, most rows first.
  std::string stray{};  ///< A value among numbers or dates that is none, if there is any.
  std::string_view date_format{};  ///< Of dates, as in date_text.h; a constant.
  bool is_used = false;            ///< As a feature, or as what is to be learnt.
};

/// What is kept of the counts of a column, which may be several times as large as its cells.
struct ValueOutline {
  std::uint64_t values = 0;   ///< Different ones.
  std::uint64_t numbers = 0;  ///< Of those.
  std::uint64_t gaps = 0;     ///< Rows without a value.
  Cell first;                 ///< In the order of ValueCounts; a gap if there is no value.
  Cell last;
  bool has_whole_numbers = false;
  Cell far;  ///< A number that, unless it is bent, leaves nothing of the others; else a gap.
};

/// One of a few numbers that are more than so many `spans` of all others away from these, as codes
/// for a gap are; else a gap. Of a few rows nothing follows.
[[nodiscard]] Cell far_number(const ValueCounts& counts, double spans);

[[nodiscard]] ValueOutline outline_of(const ValueCounts& counts);

/// Whether keys are called so: id, user_id, PassengerId, index, and the like.
[[nodiscard]] bool is_identifier_name(const std::string& name);

/// Whether there are numbers, and none of them has a fraction.
[[nodiscard]] bool has_whole_numbers(const ValueCounts& counts);

/// Whether there are so many numbers that they measure something, and hardly any words.
[[nodiscard]] bool has_measurements(const ValueCounts& counts);

/// The type that the column seems to have.
[[nodiscard]] ColumnType type_of(const Column& column, const ValueCounts& counts);

[[nodiscard]] ColumnSummary summary_of(const Column& column,
                                       const ValueCounts& counts,
                                       ColumnType type);

}  // namespace gradmill::table
