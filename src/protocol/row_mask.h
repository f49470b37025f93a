// A set of rows as text: hexadecimal digits, each for four rows, with the first in its lowest bit.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace gradmill {

/// A mask covers at most this many rows, so that a job specification can hold it.
inline constexpr std::size_t kMaskedRowsMax = std::size_t{1} << 18U;
inline constexpr std::string_view kRowMaskDigits = "0123456789abcdef";

[[nodiscard]] inline std::string encode_row_mask(const std::vector<bool>& rows) {
  std::string mask((rows.size() + 3) / 4, '\0');
  for (std::size_t row = 0; row < rows.size(); ++row) {
    mask[row / 4] = static_cast<char>(mask[row / 4] | (rows[row] ? 1 << row % 4 : 0));
  }
  for (char& digit : mask) {
    digit = kRowMaskDigits[static_cast<std::size_t>(digit)];
  }
  return mask;
}

/// Rows beyond the end of `mask` are not in it.
[[nodiscard]] inline bool mask_has_row(std::string_view mask, std::size_t row) {
  return row / 4 < mask.size() && (kRowMaskDigits.find(mask[row / 4]) >> row % 4 & 1U) != 0;
}

}  // namespace gradmill
