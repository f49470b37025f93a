// The ways in which the search for crosses may divide the rows of a table by a column.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "ml/crosses/cross.h"
#include "ml/crosses/cross_search.h"
#include "table/encode/encoder.h"

namespace gradmill::pipeline {

/// Whether a key has target statistics of its own.
enum class KeyRole {
  kCrossed,   ///< No: learners read its column directly.
  kCategory,  ///< Always, because it has too many categories for one-hot inputs.
  kCode,      ///< If it explains more than the bins of its number or date.
};

struct DescribedKey {
  ml::CrossKey key;
  std::string name;  ///< Such as "price (8 bins)" or "departure (hour)".
  KeyRole role = KeyRole::kCrossed;
  std::string date_column{};  ///< Set if the levels are dates, which later rows will not have.
};

struct SampleKeys {
  std::vector<DescribedKey> described{};
  std::vector<ml::SearchKey> searched{};  ///< In the same order.
  std::optional<ml::CrossKey>
      periods{};  ///< See ml::CrossPlan. Unset unless the time is a feature.
  std::vector<std::uint32_t> period_of_row{};
};

/// Returns the keys of the columns of a compact `encoder`, with their levels in `rows` of `sample`:
/// categories, repeating integers, coarse and fine bins of numbers, and the parts of dates.
///
/// `time` names the column that orders the rows, or is empty. Its values never recur, so only its
/// periodic parts are keys. Without `for_crosses`, only columns with many ids have keys. Neither do
/// the numbers at the `monotone` positions of a row, because statistics could reverse their effect.
[[nodiscard]] SampleKeys sample_keys(const table::Encoder& encoder,
                                     const table::Table& sample,
                                     std::span<const std::uint32_t> rows,
                                     const std::string& time,
                                     bool for_crosses,
                                     std::span<const std::size_t> monotone = {});

}  // namespace gradmill::pipeline
