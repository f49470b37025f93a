#include "model/input_warnings.h"

#include <algorithm>
#include <cmath>

#include <fmt/core.h>

#include "base/formats/text.h"
#include "base/number_text.h"
#include "model/drift.h"
#include "model/signature.h"
#include "table/cell_text.h"
#include "table/date_text.h"

namespace gradmill::model {
namespace {

/// A column of table::CellRows, with the members of table::Column that the checks use.
struct RecordColumn {
  const std::string& name;
  std::span<const table::Cell> cells;
  const table::TextPool& texts;

  [[nodiscard]] std::string format_cell(table::Cell cell) const { return texts.format_cell(cell); }
};

/// Returns the share of unseen values from which a column deserves a warning. It is high if the
/// column had many or rare categories in training.
double tolerated_unseen_share(const table::EncodedColumn& known) {
  const auto* const category = std::get_if<table::CategoricalInput>(&known.input);
  const bool is_open =
      category != nullptr &&
      (category->has_others || category->values.size() > table::kOneHotCategoriesMax);
  return is_open ? 0.8 : 0.1;
}

/// Returns a warning if at least 10% of the values are categories, or missing values, that did not
/// occur in training.
std::optional<Diagnostic> unseen_values_warning(const auto& column,
                                                const table::EncodedColumn& known) {
  const auto* const categorical = std::get_if<table::CategoricalInput>(&known.input);
  const auto* const number = std::get_if<table::NumericInput>(&known.input);
  if (categorical == nullptr && (number == nullptr || number->has_missing_indicator)) {
    return std::nullopt;
  }
  const auto is_new = [&](table::Cell cell) {
    return categorical == nullptr || cell.is_missing()
               ? cell.is_missing() && (categorical == nullptr || !categorical->has_others)
               : !categorical->find(column.format_cell(cell));
  };
  // For numbers, the simpler predicate is equivalent and can be inlined.
  const auto is_missing = [](table::Cell cell) { return cell.is_missing(); };
  const auto first = categorical == nullptr
                         ? std::find_if(column.cells.begin(), column.cells.end(), is_missing)
                         : std::find_if(column.cells.begin(), column.cells.end(), is_new);
  const auto count = static_cast<std::size_t>(std::count_if(first, column.cells.end(), is_new));
  if (count == 0 || static_cast<double>(count) / static_cast<double>(column.cells.size()) <
                        tolerated_unseen_share(known)) {
    return std::nullopt;
  }
  return Diagnostic{
      .code = "unseen_values",
      .column = column.name,
      .message = fmt::format(
          "column {}: {} of {} values were not seen in training, e.g. {}, so the model cannot use "
          "them",
          formats::in_quotes(column.name),
          count,
          column.cells.size(),
          (*first).is_missing() ? "a missing value"
                                : formats::in_quotes(column.format_cell(*first)))};
}

/// Returns a warning if a feature column matched by position seems to hold class labels.
std::optional<Diagnostic> misplaced_label_warning(const table::Column& column,
                                                  const table::EncodedColumn& known,
                                                  const std::set<double>& labels) {
  constexpr std::size_t kMinRows = 20;
  const auto* const input = std::get_if<table::NumericInput>(&known.input);
  if (input == nullptr || !input->median || labels.contains(*input->median) ||
      column.cells.size() < kMinRows) {
    return std::nullopt;
  }
  const auto is_label = [&](table::Cell cell) {
    return cell.is_number() && labels.contains(cell.number());
  };
  const auto is_as_first = [&](table::Cell cell) { return cell == column.cells[0]; };
  const auto edges_of_labels = static_cast<std::size_t>(
      std::ranges::count_if(input->edges, [&](double edge) { return labels.contains(edge); }));
  if (2 * edges_of_labels >= input->edges.size() ||
      !std::all_of(column.cells.begin(), column.cells.end(), is_label) ||
      std::all_of(column.cells.begin(), column.cells.end(), is_as_first)) {
    return std::nullopt;
  }
  return Diagnostic{
      .code = "misplaced_label",
      .column = column.name,
      .message = "column " + formats::in_quotes(column.name) +
                 " contains only class labels, but its training median was " +
                 number_text(*input->median) +
                 "; columns are matched by position, so check their number and order"};
}

/// Returns the first text of a cell for which `matches` holds. Tests each string only once.
std::optional<std::string> find_cell_text(const auto& column, const auto& matches) {
  std::vector<bool> is_tested(column.texts.size());
  table::Cell previous;
  for (const table::Cell cell : column.cells) {
    if (cell.is_missing() || std::exchange(previous, cell) == cell ||
        (cell.is_text() && is_tested[cell.text()])) {
      continue;
    }
    if (cell.is_text()) {
      is_tested[cell.text()] = true;
    }
    if (std::string text = column.format_cell(cell); matches(text)) {
      return text;
    }
  }
  return std::nullopt;
}

Diagnostic value_warning(const char* code,
                         const std::string& column,
                         const std::string& value,
                         const std::string& consequence) {
  return {.code = code,
          .column = column,
          .message = fmt::format("column {} has {}, {}",
                                 formats::in_quotes(column),
                                 formats::in_quotes(value),
                                 consequence)};
}

/// Returns a warning if only the training times or only the new ones may be in UTC.
std::optional<Diagnostic> utc_offset_warning(const auto& column, const table::NumericInput& input) {
  using Clock = table::NumericInput::Clock;
  const bool had_offset = table::has_utc_offset(input.date_format);
  const auto example = find_cell_text(column, [&](const std::string& text) {
    const std::optional<table::DateTime> time = table::parse_date(text, input.date_format);
    if (!time || input.clock == Clock::kInstant) {
      return time && time->offset.has_value() != had_offset;
    }
    // Local times may have the offset 0 too, but they do not call it Z or UTC.
    return input.clock == Clock::kUtc ? time->offset != 0 && text.contains(':')
                                      : time->offset == 0 && (input.clock == Clock::kShifted ||
                                                              !had_offset || !text.ends_with("00"));
  });
  if (!example) {
    return std::nullopt;
  }
  const std::string consequence =
      input.clock == Clock::kInstant
          ? fmt::format("had {} UTC offset; a time without one counts as UTC",
                        had_offset ? "a" : "no")
          : fmt::format("were {}in UTC; the model uses the hour as it is written",
                        input.clock == Clock::kUtc ? "" : "not ");
  return value_warning("utc_offset",
                       column.name,
                       *example,
                       "but the training times " + consequence + ", so write times as in training");
}

/// Returns a warning if a category is known only as another spelling of its number. 1.0 for 1 is
/// routine, but 3.10 for 3.1 may be another code.
std::optional<Diagnostic> respelled_category_warning(const auto& column,
                                                     const table::CategoricalInput& input) {
  std::string known;
  const auto example =
      input.by_number.empty() ? std::nullopt : find_cell_text(column, [&](const std::string& text) {
        const auto index = std::ranges::binary_search(input.values, text)
                               ? std::nullopt
                               : input.by_number.find(text);
        known = index ? input.values[*index] : "";
        return index && text != known + ".0" && known != text + ".0";
      });
  if (!example) {
    return std::nullopt;
  }
  return value_warning("respelled_category",
                       column.name,
                       *example,
                       "which is taken for the training category " + formats::in_quotes(known));
}

std::optional<Diagnostic> notation_warning(const auto& column, const table::EncodedColumn& known) {
  if (const auto* const category = std::get_if<table::CategoricalInput>(&known.input)) {
    return respelled_category_warning(column, *category);
  }
  const auto* const number = std::get_if<table::NumericInput>(&known.input);
  return number == nullptr || number->date_format.empty() ? std::nullopt
                                                          : utc_offset_warning(column, *number);
}

std::optional<Diagnostic> most_specific_warning(const auto& column,
                                                const table::EncodedColumn& known) {
  if (auto warning = notation_warning(column, known)) {
    return warning;
  }
  return unseen_values_warning(column, known);
}

}  // namespace

bool is_plain_number(const table::EncodedColumn& known) {
  const auto* const number = std::get_if<table::NumericInput>(&known.input);
  return number != nullptr && number->date_format.empty();
}

std::set<double> numeric_labels(const std::vector<std::string>& labels) {
  std::set<double> numbers;
  table::TextPool texts;
  for (const std::string& label : labels) {
    if (const table::Cell cell = table::parse_cell(label, texts); cell.is_number()) {
      numbers.insert(cell.number());
    }
  }
  return numbers;
}

std::optional<Diagnostic> column_warning(const table::Column& column,
                                         const table::EncodedColumn& known,
                                         const std::set<double>& labels) {
  if (auto warning = misplaced_label_warning(column, known, labels)) {
    return warning;
  }
  return most_specific_warning(column, known);
}

std::optional<Diagnostic> date_order_warning(const table::Column& column,
                                             const table::EncodedColumn& known) {
  const auto* const number = std::get_if<table::NumericInput>(&known.input);
  const auto swapped =
      number == nullptr ? std::nullopt : table::swapped_date_format(number->date_format);
  if (!swapped) {
    return std::nullopt;
  }
  const auto example = find_cell_text(column, [&](const std::string& text) {
    return !table::parse_date_as(text, number->date_format) && table::parse_date_as(text, *swapped);
  });
  if (!example) {
    return std::nullopt;
  }
  Diagnostic warning = value_warning("ambiguous_dates",
                                     column.name,
                                     *example,
                                     "but the training format is " + number->date_format +
                                         ", so the day and month of other rows may be exchanged");
  warning.remedy = {
      "date_format", std::string(table::date_part(*swapped)), "use ISO 8601 dates, or {}"};
  return warning;
}

Diagnostics Signature::input_warnings(const table::CellRows& rows,
                                      std::span<const std::uint32_t> skipped,
                                      const InputCounts& counts) const {
  const std::vector<table::EncodedColumn>& columns = encoder.columns();
  Diagnostics warnings;
  std::vector<const table::Cell*> row_starts;
  for (std::size_t row = 0; row * columns.size() < rows.cells.size(); ++row) {
    if (!std::ranges::binary_search(skipped, row)) {
      row_starts.push_back(&rows.cells[row * columns.size()]);
    }
  }
  std::vector<table::Cell> cells(row_starts.size());
  for (std::size_t k = 0; k < columns.size() && warnings.size() < kInputWarningsMax; ++k) {
    if (k < counts.columns.size() && counts.columns[k][InputCounts::kMissing] == 0 &&
        is_plain_number(columns[k])) {
      continue;
    }
    std::ranges::transform(row_starts, cells.begin(), [k](const auto* row) { return row[k]; });
    const RecordColumn column = {columns[k].name, cells, rows.texts};
    if (auto warning = most_specific_warning(column, columns[k])) {
      warnings.push_back(*std::move(warning));
    }
  }
  if (row_starts.size() >= kDriftRowsMin && !counts.columns.empty()) {
    add_drift_warnings(training, counts, "", warnings);
  }
  return warnings;
}

}  // namespace gradmill::model
