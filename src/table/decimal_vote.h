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

/// Numbers with an unambiguous decimal separator (2,5) are treated as typos if ambiguous numbers
/// (7.492) outnumber them by more than this factor. In consistent data rounded to three decimal
/// places, about one number in ten has fewer places and is therefore unambiguous.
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

/// Counts the decimal separator votes of one column. Callers may skip integer fields.
class Votes {
 public:
  std::int64_t operator[](Vote vote) const { return counts_[static_cast<std::size_t>(vote)]; }

  /// Records the vote of `field` if `times` is 1, or retracts it if `times` is -1.
  void add(Vote vote, std::string_view field, std::int64_t times) {
    counts_[static_cast<std::size_t>(vote)] += times;
    three_places_ += vote == Vote::kComma && has_three_places(field) ? times : 0;
    grouped_ += (vote == Vote::kComma || vote == Vote::kPoint) && has_groups(field) ? times : 0;
  }
  /// Returns the number of fields with an unambiguous decimal comma and three decimals, like 0,068.
  [[nodiscard]] std::int64_t three_places() const { return three_places_; }

  /// Returns whether the votes of kind `certain` are so rare compared with those of kind
  /// `ambiguous` that they are probably typos, like one 2,5 among many numbers such as 7.492.
  /// Returns false if any field has several separators (1.200.000), which shows that digits really
  /// are grouped.
  [[nodiscard]] bool are_typos(Vote certain, Vote ambiguous) const;

  /// Returns whether at least half of the column's `rows` fields are numeric, ignoring missing
  /// values and a header. Only such columns vote, since "1,2" in free text is not a decimal.
  [[nodiscard]] bool is_numeric_column(std::size_t rows) const;

 private:
  [[nodiscard]] static bool has_three_places(std::string_view field);
  [[nodiscard]] static bool has_groups(std::string_view field);

  std::array<std::int64_t, static_cast<std::size_t>(Vote::kMissing) + 1> counts_{};
  std::int64_t three_places_ = 0;
  std::int64_t grouped_ = 0;
};

/// Returns the decimal separator, '.' or ',', that wins the vote of the numeric columns, or nullopt
/// if no field is decisive. `delimiter` is the file's field delimiter.
[[nodiscard]] std::optional<char> winning_decimal_separator(std::span<const Votes> columns,
                                                            std::size_t rows,
                                                            char delimiter);

/// Returns how many cells must become more plausible to justify overriding the detected decimal
/// separator: the number of cells that support it, plus an allowance for typos. Returns nullopt if
/// the evidence is too strong for the other separator to be an option.
[[nodiscard]] std::optional<std::size_t> cost_to_override_decimal(std::span<const Votes> columns,
                                                                  std::size_t rows,
                                                                  char delimiter);

/// Returns a warning if a few fields decided the decimal separator and thereby changed many other
/// numbers by a factor of 1000. Returns an empty string otherwise.
[[nodiscard]] std::string decimal_separator_warning(std::span<const Votes> columns,
                                                    std::size_t rows,
                                                    char delimiter);

}  // namespace gradmill::table
