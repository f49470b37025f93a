#include "table/profile/column_profile.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include <fmt/core.h>

#include "base/formats/text.h"
#include "base/number.h"
#include "gradmill/options.h"
#include "table/date_text.h"
#include "table/profile/column_typing.h"
#include "table/read/source/decimal_separator.h"

namespace gradmill::table {
namespace {

class ColumnProfiler {
 public:
  ColumnProfiler(Column& column,
                 ColumnRole role,
                 std::optional<ColumnType> type,
                 const SchemaOptions& options,
                 char decimal)
      : column_(column),
        role_(role),
        type_(type),
        options_(options),
        counts_(count_values(column)),
        decimal_(decimal) {}

  ColumnProfile profile() {
    if (role_ == ColumnRole::kLabel) {
      unify_integer_notations();
    }
    if (role_ == ColumnRole::kGroup ||
        (role_ != ColumnRole::kMeasurement && type_ && holds_names(*type_))) {
      read_as_codes();
    } else if (!read_given_dates() && !(role_ == ColumnRole::kLabel && options_.task)) {
      read_quantities();
      detect_codes();
    }
    const ColumnType type = type_ ? *type_ : inferred_type();
    if (role_ == ColumnRole::kFeature && !profile_.has_codes && holds_names(type)) {
      read_as_codes();
    }
    if (type == ColumnType::kNumber) {
      check_numbers();
    }
    profile_.summary = summarize_column(column_, counts_, type, date_format_);
    profile_.summary.unit = unit_;
    profile_.stats = compute_value_stats(counts_);
    if (type == ColumnType::kDate && !type_ && role_ != ColumnRole::kGroup) {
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

  void read_quantities() {
    if (!type_ && is_identifier_name(column_.name)) {
      return;
    }
    if (const std::optional<std::string> symbol = find_unit(column_, counts_, profile_.warnings)) {
      unit_ = {*symbol, decimal_};
      unit_.decimal = parse_quantities(column_, unit_);
      counts_ = count_values(column_);
      profile_.notes.push_back(
          about("numbers_with_unit",
                "is read as numbers with the unit " + formats::in_quotes(*symbol),
                type_ || role_ == ColumnRole::kMeasurement ? Remedy() : override_to(false)));
      type_ = ColumnType::kNumber;
      check_quantity_decimal();
    }
  }

  void check_quantity_decimal() {
    std::set<Vote> votes;
    for (std::uint32_t n = 0; n < column_.texts.size(); ++n) {
      if (const std::optional<Quantity> parts = split_quantity(column_.texts.prefix(n))) {
        votes.insert(vote_of(parts->number));
      }
    }
    // 950 km beside 1.000 km.
    if (unit_.decimal == '.' && votes == std::set{Vote::kInteger, Vote::kAmbiguousPoint}) {
      profile_.warnings.push_back(about("ambiguous_decimal",
                                        "has numbers like 1.234, which are read as fractions",
                                        {"decimal", ",", "use {} if that is wrong"}));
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

  [[nodiscard]] ColumnType inferred_type() const {
    const ColumnType type = infer_column_type(column_, counts_);
    if (type == ColumnType::kNumber && profile_.has_codes &&
        counts_.numbers < counts_.values.size()) {
      return ColumnType::kCategory;
    }
    return options_.has_backbone && type == ColumnType::kCategory && has_sentences(column_, counts_)
               ? ColumnType::kText
               : type;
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
    std::set<std::string> signs = number_signs(column_);
    if (signs.size() == 1 && unit_.symbol.empty()) {
      unit_ = {*signs.begin(), decimal_};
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
    if (const auto example =
            find_ambiguous_date(distinct_text_prefixes(column_, counts_), format)) {
      profile_.warnings.push_back(
          about("ambiguous_dates",
                fmt::format("has ambiguous dates; {} is read {} first",
                            *example,
                            format.starts_with("%d") ? "day" : "month"),
                {"date_format",
                 swapped_date_format(format.substr(0, format.find_first_of(" T"))),
                 "use {} if that is wrong"}));
    }
  }

  Column& column_;
  ColumnRole role_;
  std::optional<ColumnType> type_;
  const SchemaOptions& options_;
  ValueCounts counts_;
  std::string date_format_;  // Empty unless the user's format applies.
  Unit unit_;
  char decimal_;
  ColumnProfile profile_;
};

}  // namespace

ColumnProfile profile_column(Column& column,
                             ColumnRole role,
                             std::optional<ColumnType> type,
                             const SchemaOptions& options,
                             char decimal) {
  return ColumnProfiler(column, role, type, options, decimal).profile();
}

}  // namespace gradmill::table
