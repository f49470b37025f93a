// Detects a file's decimal separator (point or comma) by majority vote over its fields.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace gradmill::table {

/// The ratio above which decimal separator detection dismisses unambiguous numbers as typos:
///   count of ambiguous numbers (7.492) > kAmbiguousPerTypo * count of unambiguous ones (2,5).
/// In consistent data rounded to three decimal places, about one number in ten has fewer places and
/// is therefore unambiguous.
inline constexpr std::int64_t kAmbiguousPerTypo = 30;

/// The evidence that one field provides about the decimal separator. 1.234 and 1,234 are ambiguous
/// because the point or comma could also be a thousands separator.
enum class Vote : std::uint8_t {
  kInteger,
  kPoint,
  kAmbiguousPoint,
  kComma,
  kAmbiguousComma,
  kText,
  kMissing
};

/// Classifies a field by the decimal separators with which it parses as a number.
[[nodiscard]] Vote vote_of(std::string_view field);

/// Counts how many fields of one CSV column suggest a decimal point, a decimal comma or neither.
/// Callers may skip integer fields.
class Votes {
 public:
  std::int64_t operator[](Vote vote) const { return counts_[static_cast<std::size_t>(vote)]; }

  /// Counts one CSV field as evidence about the file's decimal separator. `vote` is the separator
  /// that `field` suggests. `times` is 1 to count the field, or -1 to undo that.
  void add(Vote vote, std::string_view field, std::int64_t times) {
    counts_[static_cast<std::size_t>(vote)] += times;
    three_places_ += vote == Vote::kComma && has_three_places(field) ? times : 0;
    grouped_ += (vote == Vote::kComma || vote == Vote::kPoint) && has_groups(field) ? times : 0;
  }
  /// Returns the number of fields with an unambiguous decimal comma and three decimals, like 0,068.
  [[nodiscard]] std::int64_t three_places() const { return three_places_; }

  /// Returns whether a column's numbers with a clear decimal separator are rare enough to be typos.
  /// An example is one 2,5 among many ambiguous numbers such as 7.492. `certain` and `ambiguous`
  /// are the two kinds of field whose counts are compared. Returns false if any field has several
  /// separators (1.200.000), which shows that digits really are grouped.
  [[nodiscard]] bool are_typos(Vote certain, Vote ambiguous) const;

  /// Returns whether at least half of the column's `rows` fields are numeric, ignoring missing
  /// values and a header. Only such columns are used to detect the decimal separator, since "1,2"
  /// in free text is not a decimal.
  [[nodiscard]] bool is_numeric_column(std::size_t rows) const;

 private:
  [[nodiscard]] static bool has_three_places(std::string_view field);
  [[nodiscard]] static bool has_groups(std::string_view field);

  std::array<std::int64_t, static_cast<std::size_t>(Vote::kMissing) + 1> counts_{};
  std::int64_t three_places_ = 0;
  std::int64_t grouped_ = 0;
};

/// Returns the decimal separator, '.' or ',', that the fields of a file's numeric columns support
/// best, or nullopt if no field is decisive. `delimiter` is the file's field delimiter.
[[nodiscard]] std::optional<char> winning_decimal_separator(std::span<const Votes> columns,
                                                            std::size_t rows,
                                                            char delimiter);

/// Returns how many implausible values a file may have before its detected decimal separator is
/// reconsidered: the number of fields that support that separator, plus an allowance for typos.
/// Returns nullopt if the detection is certain.
[[nodiscard]] std::optional<std::size_t> cost_to_override_decimal(std::span<const Votes> columns,
                                                                  std::size_t rows,
                                                                  char delimiter);

/// Returns a warning if a few fields decided the decimal separator and thereby changed many other
/// numbers by a factor of 1000. Returns an empty string otherwise.
[[nodiscard]] std::string decimal_separator_warning(std::span<const Votes> columns,
                                                    std::size_t rows,
                                                    char delimiter);

}  // namespace gradmill::table
