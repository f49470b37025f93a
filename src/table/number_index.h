// Finds a class or a category by its numeric value.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace gradmill::table {

/// The fallback for a text that is not among some known values. Data frames and workbooks store
/// codes as numbers, so 02134 can arrive as 2134 or 2134.0. Immutable and thread-safe.
class NumberIndex {
 public:
  NumberIndex() = default;
  explicit NumberIndex(std::span<const std::string> values);

  /// Returns whether no value is a number.
  [[nodiscard]] bool empty() const { return positions_.empty(); }
  /// Returns the position of the only value that is the same number as `text`. Numbers from 2^53
  /// on never match, because a double cannot tell them apart.
  [[nodiscard]] std::optional<std::size_t> find(std::string_view text) const;

 private:
  std::map<double, std::optional<std::size_t>> positions_;  // Unset for several spellings.
};

}  // namespace gradmill::table
