#include "table/profile/column_typing.h"

#include <algorithm>
#include <bit>
#include <cctype>
#include <cmath>
#include <ranges>
#include <unordered_map>
#include <utility>

#include <fmt/core.h>

#include "base/formats/text.h"
#include "base/number.h"
#include "base/secret_hash.h"
#include "table/cell_text.h"
#include "table/date_text.h"
#include "table/profile/column_summary.h"

namespace gradmill::table {
namespace {

constexpr std::uint64_t kDistinctCodesMax = 16'384;  // Bounds the work on measurements.

bool has_only_digits(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, is_digit);
}

bool is_zero_padded(std::string_view text) {
  return text.size() > 1 && text[0] == '0' && is_digit(text[1]);
}

bool has_long_integers(const Column& column, const ValueCounts& counts) {
  return counts.numbers > 0 && column.spellings.literals().size() > 0 &&
         std::max(-counts.values.front().value.number(),
                  counts.values[counts.numbers - 1].value.number()) >= kExactIntegerLimit;
}

/// Returns the spellings of `number` that a user could mean to tell apart.
std::set<std::string> distinct_codes(double number, const std::set<std::string>& texts) {
  std::set<std::string> codes;
  for (const std::string& text : texts) {
    const std::string_view digits =
        std::string_view(text).substr(number <= -kExactIntegerLimit ? 1 : 0);
    if (digits.find_first_not_of(".0123456789") == std::string_view::npos &&
        !digits.starts_with('.')) {
      codes.insert(number == std::floor(number) ? text.substr(0, text.find('.')) : text);
    }
  }
  return codes;
}

/// Returns whether the digits after a point could count up, as in version and section numbers.
bool has_counting_fraction(const std::string& code) {
  const std::string fraction = code.substr(std::min(code.find('.'), code.size() - 1) + 1);
  return fraction.size() < 2 || (fraction.size() == 2 && fraction >= "10" && fraction < "50");
}

/// Returns whether a possible code fits no Notation of its file, such as 3.10 among decimal commas.
bool has_literal_codes(const Column& column) {
  const TextPool& literals = column.spellings.literals();
  for (std::uint32_t n = 0; n < literals.size(); ++n) {
    const std::string text(formats::trimmed(literals.prefix(n)));
    if (!text.empty() && text.find_first_not_of(".0123456789") == std::string::npos &&
        has_counting_fraction(text)) {
      return true;
    }
  }
  return false;
}

/// Returns whether either of the two texts occurs only once.
bool is_typo(const Column& column, const MergedCodes& codes) {
  const Cell number = Cell::of_number(parse_formatted_number(codes.first, '.').value_or(0));
  std::map<std::string, std::size_t> rows;
  for (std::size_t row = 0; row < column.cells.size(); ++row) {
    if (column.cells[row] == number) {
      ++rows[column.original_text(row)];
    }
  }
  return rows[codes.first] == 1 || rows[codes.second] == 1;
}

}  // namespace

std::map<double, std::set<std::string>> number_spellings(const Column& column) {
  std::map<double, std::set<std::string>> spellings;
  std::unordered_map<std::uint64_t, Cell, SecretHash> last_styles;  // Saves formatting every row.
  for (std::size_t row = 0; row < column.cells.size(); ++row) {
    if (const Cell cell = column.cells[row]; cell.is_number()) {
      const Cell style = column.spellings.style(row, cell);
      const auto [last, is_new] =
          last_styles.try_emplace(std::bit_cast<std::uint64_t>(cell), style);
      if (is_new || std::exchange(last->second, style) != style) {
        spellings[cell.number()].emplace(formats::trimmed(column.original_text(row)));
      }
    }
  }
  return spellings;
}

std::optional<MergedCodes> find_merged_codes(const Column& column, const ValueCounts& counts) {
  constexpr std::size_t kFewCodes = 16;
  const bool are_long = has_long_integers(column, counts);
  if (!are_long &&
      (counts.numbers > kDistinctCodesMax ||
       (column.spellings.has_one_notation(column.cells) && !has_literal_codes(column)))) {
    return std::nullopt;
  }
  std::optional<MergedCodes> merged;
  std::size_t all = 0;
  bool do_count = true;
  for (const auto& [number, texts] : number_spellings(column)) {
    const std::set<std::string> codes = distinct_codes(number, texts);
    all += std::max<std::size_t>(1, codes.size());
    do_count = do_count && std::ranges::all_of(codes, has_counting_fraction);
    if (codes.size() > 1 && !merged) {
      merged = {*codes.begin(), *codes.rbegin()};
    }
  }
  if (merged) {
    // Timestamps in nanoseconds are long too, but they are unique and rarely merge.
    merged->are_codes =
        2 * all <= column.cells.size()
            ? (do_count || (all <= kFewCodes && all <= counts.numbers + 2)) &&
                  (are_long || all > counts.numbers + 2 || !is_typo(column, *merged))
            : are_long && 10 * all > 11 * counts.numbers;
  }
  return merged;
}

bool has_code_spellings(const Column& column, const ValueCounts& counts) {
  if (column.spellings.has_plain_numbers() || counts.numbers > kDistinctCodesMax) {
    return false;
  }
  if (!has_only_integers(counts)) {
    bool has_tens = false;
    bool has_units = false;
    for (const auto& [number, texts] : number_spellings(column)) {
      const std::string& text = *texts.begin();
      if (!has_counting_fraction(text)) {
        return false;
      }
      has_tens = has_tens || text.ends_with(".10") || text.ends_with(".20");
      has_units = has_units || (text.size() > 2 && text[text.size() - 2] == '.');
    }
    return has_tens && has_units;
  }
  return std::ranges::any_of(number_spellings(column), [](const auto& entry) {
    const std::string& text = *entry.second.begin();
    return has_only_digits(text) && (is_zero_padded(text) || entry.first >= kExactIntegerLimit);
  });
}

bool has_dashed_levels(const Column& column, const ValueCounts& counts) {
  constexpr std::size_t kLevelsMax = 32;
  if (counts.values.size() > kLevelsMax || column.spellings.literals().size() == 0 ||
      !has_only_integers(counts) || counts.values.front().value.number() >= 0) {
    return false;
  }
  const auto ends_in = [](char sign) {
    return [sign](std::string_view text) {
      return text.ends_with(sign) && has_only_digits(text.substr(0, text.size() - 1));
    };
  };
  const auto texts = number_spellings(column) | std::views::values | std::views::join |
                     std::ranges::to<std::vector>();
  return std::ranges::all_of(texts, ends_in('-')) ||
         (std::ranges::any_of(texts, ends_in('-')) &&
          std::ranges::any_of(distinct_text_prefixes(column, counts), ends_in('+')));
}

std::optional<std::string> find_unit(const Column& column,
                                     const ValueCounts& counts,
                                     Diagnostics& warnings) {
  constexpr std::size_t kValuesMin = 3;
  constexpr std::size_t kWarnedValuesMin = 10;  // A few sizes, such as "16 GB", work as categories.
  std::map<std::string_view, std::size_t> values_by_unit;
  std::size_t words = 0;
  std::uint64_t word_rows = 0;
  for (const ValueCount& entry : std::span(counts.values).subspan(counts.numbers)) {
    const std::string_view text = column.texts.prefix(entry.value.text());
    if (const std::optional<Quantity> parts = split_quantity(text);
        parts && !is_zero_padded(text)) {
      ++values_by_unit[parts->symbol];
    } else if (!is_placeholder(text)) {
      word_rows += entry.rows;
      if (10 * ++words > counts.values.size() || 5 * word_rows > column.cells.size()) {
        return std::nullopt;
      }
    }
  }
  // Credits alone, as in 12 Cr, are crores.
  const auto sides = values_by_unit | std::views::keys;
  if (!sides.empty() && std::ranges::all_of(sides, is_ledger_side) &&
      counts.values.size() - words >= kValuesMin) {
    const auto is_credit = [](std::string_view side) { return is_same_unit(side, "CR"); };
    if (counts.numbers > 0 || !std::ranges::all_of(sides, is_credit)) {
      return std::string(std::ranges::any_of(sides, is_credit) ? kCreditUnit : kDebitUnit);
    }
  }
  // A capital alone may be a unit, such as kelvin, and a few values may be sizes, such as 4K.
  const auto is_magnitude = [](const auto& entry) {
    return entry.first.size() == 1 && std::string_view("KkMB").contains(entry.first);
  };
  if (std::ranges::all_of(values_by_unit, is_magnitude) &&
      counts.values.size() - counts.numbers - words >= kWarnedValuesMin &&
      (values_by_unit.size() + (counts.numbers >= kValuesMin ? 1 : 0) > 1 ||
       values_by_unit.contains("k")) &&
      (values_by_unit.contains("K") || values_by_unit.contains("k") ||
       values_by_unit.contains("M"))) {
    return std::string(kMagnitudeUnit);
  }
  const auto most =
      std::ranges::max_element(values_by_unit, {}, [](const auto& entry) { return entry.second; });
  if (most == values_by_unit.end() || most->second < kValuesMin || most->second < counts.numbers) {
    return std::nullopt;
  }
  const auto [unit, values] = *most;
  values_by_unit.erase(most);
  std::erase_if(values_by_unit,
                [unit = unit](const auto& entry) { return is_same_unit(entry.first, unit); });
  if (values_by_unit.empty()) {
    return std::string(unit);
  }
  // Seats and flats, such as 12A, have many letters.
  if (values >= kWarnedValuesMin && 3 * values > counts.values.size()) {
    warnings.push_back({.code = "mixed_units",
                        .column = column.name,
                        .message = fmt::format("column {} has the units {} and {}, so it is not "
                                               "read as numbers; convert it to one unit",
                                               formats::in_quotes(column.name),
                                               formats::in_quotes(unit),
                                               formats::in_quotes(values_by_unit.begin()->first))});
  }
  return std::nullopt;
}

std::set<std::string> number_signs(const Column& column) {
  std::set<std::string> signs;
  const TextPool& literals = column.spellings.literals();
  for (std::uint32_t n = 0; n < literals.size(); ++n) {
    for (const std::string_view sign : kNumberSigns) {
      if (literals.prefix(n).find(sign) != std::string_view::npos &&
          !signs.contains(std::string(sign)) && is_numeric_field(literals.prefix(n))) {
        signs.emplace(sign);
      }
    }
  }
  return signs;
}

std::optional<std::string> find_unread_number(const Column& column, const ValueCounts& counts) {
  const auto is_decimal = [](std::string_view text) {
    const std::size_t first = text.find_first_of("0123456789");
    const std::size_t end = text.find_last_of("0123456789") + 1;
    constexpr std::size_t kDecorationMax = 8;
    // A letter beside the digits makes a code, such as E11.9.
    return first <= kDecorationMax && text.size() - end <= kDecorationMax &&
           (first == 0 || std::isalpha(static_cast<unsigned char>(text[first - 1])) == 0) &&
           text.substr(first, end - first).find_first_of(".,") != std::string_view::npos &&
           is_numeric_field(text.substr(first, end - first));
  };
  std::size_t decimals = 0;
  std::optional<std::string> unread;
  for (const ValueCount& entry : counts.values) {
    if (entry.value.is_number()) {
      decimals += entry.value.number() == std::floor(entry.value.number()) ? 0U : 1U;
      continue;
    }
    const std::string_view text = column.texts.prefix(entry.value.text());
    decimals += is_decimal(text) ? 1U : 0U;
    unread = unread.value_or(std::string(text));
  }
  return 2 * decimals > counts.values.size() ? unread : std::nullopt;
}

std::optional<std::string> match_date_format(const Column& column, const std::string& given) {
  constexpr std::size_t kSampledTexts = 1000;
  std::set<std::string> sample;
  for (std::size_t row = 0; row < column.cells.size() && sample.size() < kSampledTexts; ++row) {
    if (!column.cells[row].is_missing()) {
      sample.emplace(formats::trimmed(column.original_text(row)));
    }
  }
  const std::vector<std::string_view> texts(sample.begin(), sample.end());
  // strptime() would read 1234 as a date in the format %d%m%y.
  const auto is_short_number = [](std::string_view text) {
    return text.size() < 6 && has_only_digits(text);
  };
  return 2 * std::ranges::count_if(texts, is_short_number) > std::ssize(texts)
             ? std::nullopt
             : detect_date_format(texts, given);
}

Error unused_date_format(const std::string& given) {
  return invalid_option("date_format",
                        "no date column has the format " + formats::in_quotes(given) +
                            "; use the codes of strptime, such as %d/%m/%Y for 31/12/2024");
}

}  // namespace gradmill::table
