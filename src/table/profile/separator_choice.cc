#include "table/profile/separator_choice.h"

#include <cstdint>
#include <string>

#include <fmt/core.h>

#include "base/formats/text.h"
#include "base/number_text.h"
#include "table/cell_text.h"
#include "table/profile/quantity.h"

namespace gradmill::table {
namespace {

// In data rounded to three places, about one number in ten has fewer and is unambiguous.
constexpr std::uint64_t kAmbiguousPerTypo = 30;
constexpr std::uint64_t kCertainRows = 10;

/// A number of rows, and the first of them.
struct Tally {
  std::uint64_t rows = 0;
  std::size_t first = 0;

  void add(std::size_t row, std::size_t count) {
    first = rows == 0 ? row : first;
    rows += count;
  }
};

/// The numbers that have one of the separators.
struct SeparatorTally {
  Tally decimals;
  Tally thousands;
  Tally ambiguous;
  bool has_final_zero = false;

  /// Returns the use that these numbers prove.
  [[nodiscard]] Use proven() const {
    if (decimals.rows > kAmbiguousPerTypo * thousands.rows) {
      return kAmbiguousPerTypo * decimals.rows >= ambiguous.rows ? Use::kDecimals : Use::kUnknown;
    }
    return thousands.rows > kAmbiguousPerTypo * decimals.rows &&
                   (kAmbiguousPerTypo * thousands.rows >= ambiguous.rows ||
                    thousands.rows >= kCertainRows)
               ? Use::kThousands
               : Use::kUnknown;
  }
};

struct ColumnTally {
  SeparatorTally point;
  SeparatorTally comma;
  std::uint64_t integers = 0;
  bool is_numeric = false;  // Whether most values are numbers. "1,2" in a text proves nothing.

  [[nodiscard]] const SeparatorTally& of(char separator) const {
    return separator == '.' ? point : comma;
  }
  /// Returns the number of rows that prove `decimal` to be the decimal separator.
  [[nodiscard]] std::uint64_t rows_for(char decimal) const {
    const SeparatorTally& other = of(other_separator(decimal));
    return (of(decimal).proven() == Use::kDecimals ? of(decimal).decimals.rows : 0) +
           (other.proven() == Use::kThousands ? other.thousands.rows : 0);
  }

  /// Counts `row` as `count` rows.
  void add(const NumberForm& form, std::size_t row, std::size_t count) {
    integers += form.ambiguous == 0 && form.proven == Separators() ? count : 0;
    for (const char separator : {'.', ','}) {
      SeparatorTally& tally = separator == '.' ? point : comma;
      if (form.ambiguous == separator) {
        tally.ambiguous.add(row, count);
        tally.has_final_zero = tally.has_final_zero || form.ends_in_zero;
      } else if (const Use use = form.proven.of(separator); use != Use::kUnknown) {
        (use == Use::kDecimals ? tally.decimals : tally.thousands).add(row, count);
      }
    }
  }
};

/// Tallies the rows from `begin` to before `end`.
ColumnTally tally_separators(const Column& column, std::size_t begin, std::size_t end) {
  const NumberForms forms(column);
  std::vector<std::optional<NumberForm>> of_texts(column.texts.size());
  bool has_quantities = false;
  for (std::uint32_t n = 0; n < of_texts.size(); ++n) {
    if (const std::optional<Quantity> parts = split_quantity(column.texts.prefix(n))) {
      of_texts[n] = number_form(parts->number);
      has_quantities = true;
    }
  }
  if (forms.shows_nothing() && !has_quantities) {
    return {};
  }
  const auto tally_every = [&](std::size_t step) {
    ColumnTally tally;
    std::uint64_t numbers = 0;
    std::uint64_t words = 0;
    for (std::size_t row = begin; row < end; row += step) {
      if (const Cell cell = column.cells[row]; !cell.is_missing()) {
        const auto form = cell.is_text() ? of_texts[cell.text()] : forms.at(row, cell);
        ++(form || cell.is_number() ? numbers : words);
        if (form) {
          tally.add(*form, row, step);
        }
      }
    }
    tally.is_numeric = numbers >= words;
    return tally;
  };
  // Where no row can contradict them, clear fractions in a sample make the other rows irrelevant.
  constexpr std::size_t kSampleRows = 4096;
  const std::size_t step = ((end - begin) / kSampleRows) | 1U;
  for (const char decimal : {'.', ','}) {
    if (step > 1 && !has_quantities && forms.may_all_be_fractions(decimal)) {
      const ColumnTally sample = tally_every(step);
      if (kAmbiguousPerTypo * sample.of(decimal).decimals.rows >= 2 * (end - begin)) {
        return sample;
      }
    }
  }
  return tally_every(1);
}

class SeparatorChooser {
 public:
  SeparatorChooser(const Table& table, std::span<const ColumnTally> tallies) : table_(table) {
    for (const ColumnTally& tally : tallies) {
      for_points_ += tally.is_numeric ? tally.rows_for('.') : 0;
      for_commas_ += tally.is_numeric ? tally.rows_for(',') : 0;
    }
    if (has_conventional_points()) {
      for_commas_ = 0;
    }
  }

  [[nodiscard]] std::optional<char> decimal() const {
    if (table_.format.decimal || for_points_ + for_commas_ == 0) {
      return table_.format.decimal;
    }
    // Codes such as 3.10 must not outvote the decimal commas of a semicolon file.
    return (table_.delimiter == ';' ? 4 : 1) * for_commas_ > for_points_ ? ',' : '.';
  }

  [[nodiscard]] SeparatorChoice choose(const Column& column, const ColumnTally& tally) const {
    SeparatorChoice choice;
    for (const char separator : {'.', ','}) {
      const SeparatorTally& own = tally.of(separator);
      Use& use = choice.separators.of(separator) = own.proven();
      if (use == Use::kUnknown && own.ambiguous.rows > 0) {
        if (const std::optional<char> decimal = decimal_for(tally, separator)) {
          use = *decimal == separator ? Use::kDecimals : Use::kThousands;
        } else {
          choice.ambiguity = ambiguity(column, own.ambiguous.first, separator);
        }
      }
      if (const Tally& others = use == Use::kDecimals ? own.thousands : own.decimals;
          own.ambiguous.rows > 0 && use != Use::kUnknown && others.rows > 0) {
        choice.warning = contradiction(column, others.first, own.ambiguous.first, use);
      }
    }
    choice.may_be_lists =
        choice.separators.comma == Use::kDecimals &&
        (table_.format.decimal ? table_.format.decimal == '.' : has_conventional_points());
    return choice;
  }

  /// Corrects `choices` by the decimal separator of each file, if the files have several dialects.
  void follow_files(std::span<const ColumnTally> tallies,
                    std::span<SeparatorChoice> choices) const {
    const auto has = [&](char decimal) {
      return std::ranges::any_of(tallies, [&](const ColumnTally& tally) {
        return tally.is_numeric && tally.rows_for(decimal) > 0;
      });
    };
    const auto is_open = [](const SeparatorChoice& choice) { return choice.ambiguity.has_value(); };
    if (table_.delimiter != Table::kSeveralDelimiters ||
        !((has('.') && has(',')) || std::ranges::any_of(choices, is_open))) {
      return;
    }
    const std::vector<ColumnTally> files = tally_files(tallies);
    for (std::size_t n = 0; n < files.size(); ++n) {
      if (tallies[n].is_numeric) {
        choices[n].ambiguity.reset();
        follow_column(table_.columns[n], '.', files[n].point, choices[n]);
        follow_column(table_.columns[n], ',', files[n].comma, choices[n]);
      }
    }
  }

 private:
  /// Sorts each column's ambiguous numbers by what the other numbers of their file prove.
  [[nodiscard]] std::vector<ColumnTally> tally_files(std::span<const ColumnTally> tallies) const {
    std::vector<ColumnTally> sorted(tallies.size());
    for (std::size_t begin = 0; const std::size_t end : table_.file_ends) {
      std::vector<ColumnTally> own(tallies.size());
      for (std::size_t n = 0; n < own.size(); ++n) {
        own[n] = tallies[n].is_numeric ? tally_separators(table_.columns[n], begin, end) : own[n];
      }
      const SeparatorChooser file(table_, own);
      const bool is_proven = (file.for_points_ == 0) != (file.for_commas_ == 0);
      for (std::size_t n = 0; n < own.size(); ++n) {
        for (const char separator : {'.', ','}) {
          SeparatorTally& all = separator == '.' ? sorted[n].point : sorted[n].comma;
          const Tally& rows = own[n].of(separator).ambiguous;
          (!is_proven                                     ? all.ambiguous
           : (separator == '.') == (file.for_points_ > 0) ? all.decimals
                                                          : all.thousands)
              .add(rows.first, rows.rows);
        }
      }
      begin = end;
    }
    return sorted;
  }

  /// Gives `separator` the use on which the `files` agree. A column has only one reading.
  static void follow_column(const Column& column,
                            char separator,
                            const SeparatorTally& files,
                            SeparatorChoice& choice) {
    Use& use = choice.separators.of(separator);
    if (use == Use::kUnknown && files.ambiguous.rows > 0) {
      choice.ambiguity = ambiguity(column, files.ambiguous.first, separator);
      return;
    }
    if (use == Use::kUnknown && files.decimals.rows + files.thousands.rows > 0) {
      use = files.decimals.rows > 0 ? Use::kDecimals : Use::kThousands;
    }
    if (const Tally& misread = use == Use::kDecimals ? files.thousands : files.decimals;
        misread.rows > 0) {
      Diagnostic& error = choice.ambiguity.emplace(ambiguity(column, misread.first, separator));
      error.message += ", and the files have different decimal separators; save them alike";
      error.remedy = {};
    }
  }

  [[nodiscard]] bool has_conventional_points() const {
    return table_.delimiter == ',' && for_points_ > 0;
  }

  /// Returns the decimal separator of a column whose own `separator`s prove nothing.
  [[nodiscard]] std::optional<char> decimal_for(const ColumnTally& tally, char separator) const {
    const SeparatorTally& own = tally.of(separator);
    if (table_.format.decimal) {
      return table_.format.decimal;
    }
    if (table_.delimiter == Table::kSeveralDelimiters) {
      return std::nullopt;
    }
    if (for_points_ > 0 && for_commas_ > 0) {
      return std::nullopt;
    }
    const std::uint64_t rows = for_points_ + for_commas_;
    if (rows >= kCertainRows || 3 * rows >= own.ambiguous.rows) {
      return for_points_ > 0 ? '.' : ',';
    }
    const bool is_typed = table_.delimiter == 0;
    if (!is_typed && table_.delimiter != ',' && table_.delimiter != ' ') {
      return std::nullopt;
    }
    // No program writes both 950 and the fraction 1.090.
    const bool is_conventional = separator == '.' ? tally.integers == 0 || !own.has_final_zero
                                                  : tally.integers > 0 || !is_typed;
    return is_conventional ? std::optional('.') : std::nullopt;
  }

  static std::string describe(const Column& column, std::size_t row) {
    return formats::in_quotes(formats::trimmed(column.original_text(row))) + " in " +
           column.row_name(row);
  }

  static Diagnostic ambiguity(const Column& column, std::size_t row, char separator) {
    const std::string text(formats::trimmed(column.original_text(row)));
    const std::string number(
        column.cells[row].is_text() ? split_quantity(text).value_or(Quantity()).number : text);
    const auto reading = [&](char decimal) {
      return number_text(parse_formatted_number(number, decimal).value_or(0));
    };
    return {.code = "ambiguous_decimal",
            .column = column.name,
            .message = fmt::format("column {} has {}, which could be {} or {}",
                                   formats::in_quotes(column.name),
                                   describe(column, row),
                                   reading(other_separator(separator)),
                                   reading(separator)),
            .remedy = {"decimal",
                       std::string(1, other_separator(separator)),
                       fmt::format("use {{}} for the first reading, or '{}' as its value for the "
                                   "second",
                                   separator)}};
  }

  static Diagnostic contradiction(const Column& column,
                                  std::size_t odd,
                                  std::size_t ambiguous,
                                  Use use) {
    return {.code = "ambiguous_decimal",
            .column = column.name,
            .message = fmt::format(
                "column {} has {}, whose separator has another use than in {}, where it separates "
                "{}; correct the value if it is a typo",
                formats::in_quotes(column.name),
                describe(column, odd),
                describe(column, ambiguous),
                use == Use::kDecimals ? "decimals" : "thousands")};
  }

  const Table& table_;
  std::uint64_t for_points_ = 0;  // The rows of all numeric columns that prove decimal points.
  std::uint64_t for_commas_ = 0;
};

}  // namespace

TableSeparators choose_separators(const Table& table,
                                  const std::function<bool(std::size_t)>& is_numeric) {
  std::vector<ColumnTally> tallies(table.columns.size());
  for (std::size_t n = 0; n < tallies.size(); ++n) {
    tallies[n] =
        is_numeric(n) ? tally_separators(table.columns[n], 0, table.rows()) : ColumnTally();
  }
  const SeparatorChooser chooser(table, tallies);
  TableSeparators chosen = {{}, chooser.decimal()};
  for (std::size_t n = 0; n < tallies.size(); ++n) {
    chosen.columns.push_back(chooser.choose(table.columns[n], tallies[n]));
  }
  chooser.follow_files(tallies, chosen.columns);
  return chosen;
}

}  // namespace gradmill::table
