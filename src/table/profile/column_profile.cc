#include "table/profile/column_profile.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include <fmt/core.h>

#include "base/formats/text.h"
#include "base/number.h"
#include "gradmill/options.h"
#include "table/cell_text.h"
#include "table/date_text.h"
#include "table/profile/column_typing.h"

namespace gradmill::table {
namespace {

constexpr std::size_t kListsMax = 32;  // Of distinct answers to a multiple-choice question.

class ColumnProfiler {
 public:
  ColumnProfiler(Column& column,
                 ColumnRole role,
                 std::optional<ColumnType> type,
                 const SchemaOptions& options,
                 const ColumnNotation& notation)
      : column_(column),
        role_(role),
        type_(type),
        options_(options),
        counts_(count_values(column)),
        notation_(notation) {}

  ColumnProfile profile() {
    if (role_ == ColumnRole::kLabel) {
      unify_integer_notations();
    }
    if (role_ == ColumnRole::kGroup ||
        (role_ != ColumnRole::kMeasurement && type_ && holds_names(*type_))) {
      read_as_codes();
    } else if (!read_given_dates() && !(role_ == ColumnRole::kLabel && options_.task)) {
      read_separators();
      read_quantities();
      detect_codes();
    }
    const auto [type, format] = type_ ? InferredType{*type_, date_format_} : inferred_type();
    if (role_ == ColumnRole::kFeature && !type_ && !is_identifier_name(column_.name) &&
        (type == ColumnType::kIdentifier ||
         (type == ColumnType::kText && 2 * counts_.numbers >= counts_.values.size()))) {
      check_unread_numbers();
    }
    if (role_ == ColumnRole::kFeature && !profile_.has_codes && holds_names(type)) {
      read_as_codes();
    }
    if (type == ColumnType::kNumber) {
      check_numbers();
    }
    profile_.summary = summarize_column(column_, counts_, type, format);
    profile_.summary.unit = unit_;
    if (type == ColumnType::kNumber && !profile_.has_codes) {
      profile_.summary.separators = notation_.choice.separators;
    }
    column_.date_format = profile_.summary.date_format;
    profile_.stats = compute_value_stats(counts_);
    if (type == ColumnType::kDate && date_format_.empty() &&
        (role_ == ColumnRole::kFeature || role_ == ColumnRole::kMeasurement)) {
      check_date_order();
    }
    return std::move(profile_);
  }

 private:
  static bool holds_names(ColumnType type) {
    return type == ColumnType::kCategory || needs_embedding(type);
  }

  [[nodiscard]] Diagnostic about(const char* code,
                                 const std::string& text,
                                 Remedy remedy = {}) const {
    return {.code = code,
            .column = column_.name,
            .message = "column " + formats::in_quotes(column_.name) + ' ' + text,
            .remedy = std::move(remedy)};
  }

  /// Returns the option that makes the column numeric, or categorical.
  [[nodiscard]] Remedy override_to(bool is_numeric) const {
    return role_ == ColumnRole::kLabel
               ? Remedy{"task",
                        is_numeric ? "regression" : "classification",
                        "use {} if that is wrong"}
               : Remedy{"as",
                        join_list({column_.name + (is_numeric ? "=number" : "=category")}),
                        "use {} if that is wrong"};
  }

  /// pandas writes 7 as 7.0 in those files of a table where the column has a missing value.
  void unify_integer_notations() {
    if (counts_.numbers < counts_.values.size() || !has_only_integers(counts_) ||
        column_.spellings.has_one_notation(column_.cells)) {
      return;
    }
    std::string example;
    for (const auto& [number, texts] : number_spellings(column_)) {
      const std::string plain = column_.format_cell(Cell::of_number(number));
      if (texts.count(plain) + texts.count(plain + ".0") < texts.size()) {
        return;
      }
      example = texts.size() > 1 ? plain : example;
    }
    if (!example.empty()) {
      column_.spellings = {};
      profile_.notes.push_back(
          about("numeric_codes",
                fmt::format("has both {0} and {0}.0, which are read as the same value", example)));
    }
  }

  void read_as_codes() {
    unify_integer_notations();
    profile_.has_codes = true;
    if (counts_.numbers + counts_.missing > 0) {
      column_.restore_text();
      counts_ = count_values(column_);
    }
  }

  bool read_given_dates() {
    if (!options_.date_format.empty() && type_.value_or(ColumnType::kDate) == ColumnType::kDate) {
      date_format_ = match_date_format(column_, options_.date_format).value_or("");
    }
    if (!date_format_.empty()) {
      type_ = ColumnType::kDate;
      read_as_codes();
    }
    return !date_format_.empty();
  }

  void read_separators() {
    const SeparatorChoice& choice = notation_.choice;
    if (choice.may_be_lists && !type_ && role_ != ColumnRole::kMeasurement && counts_.numbers > 0 &&
        repeats() && counts_.values.size() <= kListsMax) {
      read_as_codes();
      type_ = ColumnType::kCategory;
    } else if (apply_separators(column_, choice.separators, notation_.missing)) {
      counts_ = count_values(column_);
    }
  }

  void read_quantities() {
    if (profile_.has_codes) {
      return;
    }
    if (!type_ && is_identifier_name(column_.name)) {
      return;
    }
    if (const std::optional<std::string> symbol = find_unit(column_, counts_, profile_.warnings)) {
      unit_ = {*symbol, decimal()};
      parse_quantities(column_, unit_, notation_.missing);
      counts_ = count_values(column_);
      profile_.notes.push_back(
          about("numbers_with_unit",
                symbol->starts_with('-')
                    ? "is read as numbers, which are negative if they end in " + symbol->substr(1)
                    : "is read as numbers with the unit " + formats::in_quotes(*symbol),
                type_ || role_ == ColumnRole::kMeasurement ? Remedy() : override_to(false)));
      type_ = ColumnType::kNumber;
    }
  }

  /// Returns the separator with which the column's ambiguous numbers are read.
  [[nodiscard]] char decimal() const {
    const Separators& used = notation_.choice.separators;
    if (const char thousands = used.of_thousands(); thousands != 0) {
      return other_separator(thousands);
    }
    return used.point == used.comma ? notation_.decimal : used.point == Use::kDecimals ? '.' : ',';
  }

  /// A column that is dropped as an identifier must not be a measurement.
  void check_unread_numbers() {
    if (const std::optional<std::string> text = find_unread_number(column_, counts_)) {
      const bool has_numbers = 2 * counts_.numbers >= counts_.values.size();
      profile_.ambiguity = about(
          "unread_numbers",
          fmt::format("could hold numbers or identifiers, because values such as {} are not plain "
                      "numbers; correct them",
                      formats::in_quotes(*text)),
          has_numbers
              ? Remedy{"as",
                       join_list({column_.name + "=number"}),
                       "or use {} to treat them as missing, or ignore the column"}
              : Remedy{"ignore", join_list({column_.name}), "or use {} to exclude the column"});
    }
  }

  void detect_codes() {
    if (type_ || role_ == ColumnRole::kMeasurement) {
      return;
    }
    const std::optional<MergedCodes> merged = find_merged_codes(column_, counts_);
    if (merged && (counts_.numbers == counts_.values.size() || has_measurements(counts_))) {
      (merged->are_codes && !is_identifier_name(column_.name) ? profile_.warnings : profile_.notes)
          .push_back(about("numeric_codes",
                           fmt::format("has both {} and {}, which are read as {}",
                                       merged->first,
                                       merged->second,
                                       merged->are_codes ? "different codes" : "the same number"),
                           override_to(merged->are_codes)));
    }
    if (has_long_ids() || (merged && merged->are_codes)) {
      read_as_codes();
      type_ = repeats() ? ColumnType::kCategory : ColumnType::kIdentifier;
    } else if (repeats() && has_dashed_levels(column_, counts_)) {
      read_as_codes();
      type_ = ColumnType::kCategory;
      profile_.notes.push_back(about("numeric_codes",
                                     "has levels that end in a dash, which is not read as a minus",
                                     override_to(true)));
    } else if (role_ == ColumnRole::kLabel && repeats() && has_code_spellings(column_, counts_)) {
      profile_.has_codes = true;
      profile_.notes.push_back(about(
          "numeric_codes", "is written like codes, so its values are classes", override_to(true)));
    }
  }

  [[nodiscard]] bool has_long_ids() const {
    if (counts_.numbers == 0 ||
        counts_.values[counts_.numbers - 1].value.number() < kExactIntegerLimit) {
      return false;
    }
    // Large quantities and timestamps in nanoseconds repeat only if they are rounded.
    const TextPool& literals = column_.spellings.literals();
    std::size_t codes = 0;
    for (std::uint32_t n = 0; n < literals.size(); ++n) {
      const std::string_view text = literals.prefix(n);
      codes += std::ranges::all_of(text, is_digit) && !text.ends_with("000") ? 1U : 0U;
    }
    return is_identifier_name(column_.name) || (repeats() && 2 * codes > counts_.numbers);
  }

  [[nodiscard]] bool repeats() const {
    return 2 * counts_.values.size() <= column_.cells.size() - counts_.missing;
  }

  [[nodiscard]] InferredType inferred_type() const {
    InferredType inferred = infer_column_type(column_, counts_);
    if (inferred.type == ColumnType::kNumber && profile_.has_codes &&
        counts_.numbers < counts_.values.size()) {
      inferred.type = ColumnType::kCategory;
    } else if (options_.has_backbone && inferred.type == ColumnType::kCategory &&
               has_sentences(column_, counts_)) {
      inferred.type = ColumnType::kText;
    }
    return inferred;
  }

  void check_numbers() {
    if (type_ && unit_.symbol.empty() && 2 * counts_.numbers < counts_.values.size()) {
      Diagnostic error =
          about("invalid_option",
                "has " + formats::in_quotes(column_.format_cell(counts_.values.back().value)) +
                    ", which is not a number");
      error.option = "as";
      throw invalid_input(error);
    }
    const bool has_classes = role_ == ColumnRole::kLabel && (options_.task || profile_.has_codes);
    if (!has_classes && role_ != ColumnRole::kGroup) {
      profile_.ambiguity = notation_.choice.ambiguity;
      if (notation_.choice.warning) {
        profile_.warnings.push_back(*notation_.choice.warning);
      }
    }
    std::set<std::string> signs = number_signs(column_);
    if (signs.size() == 1 && unit_.symbol.empty()) {
      unit_ = {*signs.begin(), decimal()};
    }
    if (unit_.symbol == "%") {
      check_percentages();
    }
    if (signs.size() > 1) {
      profile_.warnings.push_back(
          about("mixed_units",
                fmt::format("has numbers in both {} and {}, which are not converted; use one unit",
                            *signs.begin(),
                            *signs.rbegin())));
    }
  }

  void check_percentages() {
    for (std::size_t row = 0; row < column_.cells.size(); ++row) {
      const Cell cell = column_.cells[row];
      if (cell.is_number() && std::abs(cell.number()) > 1 &&
          column_.original_text(row).find('%') == std::string::npos) {
        profile_.warnings.push_back(
            about("mixed_units",
                  fmt::format("has percentages, but also {} in {}; 12% is read as 0.12, so add "
                              "the sign or divide by 100",
                              column_.original_text(row),
                              column_.row_name(row))));
        return;
      }
    }
  }

  void check_date_order() {
    const std::string& format = profile_.summary.date_format;
    const std::vector<std::string_view> texts = distinct_text_prefixes(column_, counts_);
    const std::optional<std::string> year_first = find_year_first_format(texts, format);
    const auto differs = [&](std::string_view text) {
      const std::optional<DateTime> time = parse_date_as(text, format);
      return time && time->local != parse_date_as(text, *year_first).value().local;
    };
    if (const auto example = year_first ? *std::ranges::find_if(texts, differs)
                                        : find_ambiguous_date(texts, format)) {
      const std::string other = year_first ? *year_first : swapped_date_format(format).value();
      const auto day = [&](const std::string& order) {
        return iso_text(parse_date_as(*example, order).value()).substr(0, 10);
      };
      profile_.ambiguity =
          about("ambiguous_dates",
                fmt::format("has {}, which could be {} or {}",
                            formats::in_quotes(*example),
                            day(format),
                            day(other)),
                {"date_format",
                 std::string(date_part(format)),
                 fmt::format("use {{}} for the first reading, or {} as its value for the second",
                             date_part(other))});
    }
  }

  Column& column_;
  ColumnRole role_;
  std::optional<ColumnType> type_;
  const SchemaOptions& options_;
  ValueCounts counts_;
  std::string date_format_;  // Empty unless the user's format applies.
  Unit unit_;
  const ColumnNotation& notation_;
  ColumnProfile profile_;
};

}  // namespace

ColumnProfile profile_column(Column& column,
                             ColumnRole role,
                             std::optional<ColumnType> type,
                             const SchemaOptions& options,
                             const ColumnNotation& notation) {
  return ColumnProfiler(column, role, type, options, notation).profile();
}

}  // namespace gradmill::table
