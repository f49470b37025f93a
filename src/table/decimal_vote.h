// Which decimal sign the numbers of a file have.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace gradmill::table {

/// Of fractions with up to three places a tenth have fewer. Far fewer are slips.
inline constexpr std::int64_t kUnsureOfSlip = 30;

/// What a field says about the decimal sign. 1.234 and 1,234 are unsure: numbers with either.
enum class Vote : std::uint8_t { kWhole, kPoint, kUnsurePoint, kComma, kUnsureComma, kWord, kGap };

[[nodiscard]] Vote vote_of(std::string_view field);

/// How many fields of a column say each. Whole numbers need not be counted.
class Votes {
 public:
  std::int64_t operator[](Vote vote) const { return counts_[static_cast<std::size_t>(vote)]; }

  /// Counts a field that says `vote`, or takes it back if `times` is -1.
  void add(Vote vote, std::string_view field, std::int64_t times) {
    counts_[static_cast<std::size_t>(vote)] += times;
    three_places_ += vote == Vote::kComma && has_three_places(field) ? times : 0;
    grouped_ += (vote == Vote::kComma || vote == Vote::kPoint) && has_groups(field) ? times : 0;
  }
  /// Sure commas with as many digits behind them as the unsure ones have: 0,068.
  [[nodiscard]] std::int64_t three_places() const { return three_places_; }

  /// Whether the few fields that say `sure` are slips among many that say `unsure`, as 2,5 is among
  /// numbers like 7.492. With groups of digits, as in 1.200.000, they are the column's largest.
  [[nodiscard]] bool are_slips(Vote sure, Vote unsure) const;

  /// Whether half of so many fields are numbers, gaps and a name aside. Other columns say nothing
  /// of the decimal sign: "1,2" in a remark is no fraction.
  [[nodiscard]] bool are_of_numbers(std::size_t rows) const;

 private:
  [[nodiscard]] static bool has_three_places(std::string_view field);
  [[nodiscard]] static bool has_groups(std::string_view field);

  std::array<std::int64_t, static_cast<std::size_t>(Vote::kGap) + 1> counts_{};
  std::int64_t three_places_ = 0;
  std::int64_t grouped_ = 0;
};

/// The sign of most numbers that show one, in columns of numbers: a point, or a comma.
[[nodiscard]] std::optional<char> decimal_by(std::span<const Votes> columns,
                                             std::size_t rows,
                                             char delimiter);

/// How many cells the other sign must mend to be worth it: the numbers that only decimal_by()
/// reads, and as many as are slips among those that would change. Nothing unless more would be
/// others, or numbers at all, with the other sign: whoever knows what they should be then has no
/// choice to make.
[[nodiscard]] std::optional<std::size_t> cost_of_other_decimal(std::span<const Votes> columns,
                                                               std::size_t rows,
                                                               char delimiter);

/// A sentence for people if a few numbers alone make many others a thousand times larger or
/// smaller than they would be without them; else empty.
[[nodiscard]] std::string doubt_about_decimal(std::span<const Votes> columns,
                                              std::size_t rows,
                                              char delimiter);

}  // namespace gradmill::table
