#include "table/separators.h"

#include <algorithm>
#include <cmath>
#include <string>

#include "table/cell_text.h"

namespace gradmill::table {
namespace {

constexpr unsigned kGroupDigits = 3;

/// Returns the form of the text that `notation` gives to `value`.
NumberForm form_in_notation(double value, Notation notation) {
  const double size = std::abs(value);
  if (size == std::floor(size) && notation.places == 0) {
    return {};
  }
  const auto has_at_most = [size](double scale) { return std::rint(size * scale) / scale == size; };
  NumberForm form;
  if (size >= 1 && size < 1000 && notation.width <= 1 && notation.exponent() == 0 &&
      notation.places <= kGroupDigits && has_at_most(1000) &&
      (notation.places == kGroupDigits || !has_at_most(100))) {
    form.ambiguous = notation.decimal();
    form.ends_in_zero = has_at_most(100);
  } else {
    form.proven.of(notation.decimal()) = Use::kDecimals;
  }
  return form;
}

}  // namespace

char Separators::of_thousands() const {
  if (point == Use::kThousands) {
    return '.';
  }
  return comma == Use::kThousands ? ',' : '\0';
}

std::optional<NumberForm> number_form(std::string_view field) {
  const std::size_t first = field.find_first_of(".,");
  const std::optional<double> by_point = parse_formatted_number(field, '.');
  const std::optional<double> by_comma =
      first == std::string_view::npos ? by_point : parse_formatted_number(field, ',');
  if (!by_point && !by_comma) {
    return std::nullopt;
  }
  NumberForm form;
  if (by_point && by_comma) {
    if (*by_point != *by_comma) {
      form.ambiguous = field[first];
      form.ends_in_zero = field.substr(first + 1, kGroupDigits).ends_with('0');
    }
    return form;
  }
  const char decimal = by_point ? '.' : ',';
  for (const char separator : {'.', ','}) {
    if (field.contains(separator)) {
      form.proven.of(separator) = separator == decimal ? Use::kDecimals : Use::kThousands;
    }
  }
  return form;
}

bool is_ambiguous(std::string_view field) {
  const std::size_t separator = field.find_first_of(".,");
  // Most numbers fail the first test, which saves parsing them twice.
  return separator != std::string_view::npos && field.size() > separator + kGroupDigits &&
         number_form(field).value_or(NumberForm()).ambiguous != 0;
}

NumberForms::NumberForms(const Column& column) : column_(column) {
  const TextPool& literals = column.spellings.literals();
  of_literals_.reserve(literals.size());
  for (std::uint32_t n = 0; n < literals.size(); ++n) {
    of_literals_.push_back(number_form(literals.prefix(n)));
  }
}

bool NumberForms::has_notation_with(char separator) const {
  const bool has_fractions = !column_.cells.has_only_small_integers();
  return column_.spellings.has_notation([&](Notation notation) {
    return !notation.is_exact() && notation.decimal() == separator &&
           (has_fractions || notation.places > 0);
  });
}

bool NumberForms::may_be_ambiguous(char separator) const {
  return has_notation_with(separator) || std::ranges::any_of(of_literals_, [&](const auto& form) {
           return form && form->ambiguous == separator;
         });
}

bool NumberForms::shows_nothing() const {
  return !has_notation_with('.') && !has_notation_with(',') &&
         std::ranges::none_of(of_literals_, [](const auto& form) { return form.has_value(); });
}

bool NumberForms::may_all_be_fractions(char decimal) const {
  const char other = other_separator(decimal);
  return !may_be_ambiguous(other) && std::ranges::none_of(of_literals_, [&](const auto& form) {
    return form && (form->proven.of(other) != Use::kUnknown || form->proven.of_thousands() != 0);
  });
}

std::optional<NumberForm> NumberForms::at(std::size_t row, Cell cell) const {
  const Cell style = column_.spellings.style(row, cell);
  if (style.is_text()) {
    return of_literals_[style.text()];
  }
  const Notation notation = Spellings::notation_of(style);
  return notation.is_exact() ? std::nullopt
                             : std::optional(form_in_notation(cell.number(), notation));
}

bool apply_separators(Column& column, Separators separators, std::span<const double> missing) {
  const NumberForms forms(column);
  const auto changes = [&](char separator) {
    return (separators.of(separator) == Use::kThousands || !missing.empty()) &&
           forms.may_be_ambiguous(separator);
  };
  // Readers take 1.234.567.890 for an address.
  const bool has_billions = separators.point == Use::kThousands && column.texts.size() > 0;
  if (!changes('.') && !changes(',') && !has_billions) {
    return false;
  }
  column.reinterpret([&](Cell cell, std::size_t row) {
    std::optional<double> value;
    if (cell.is_text() && has_billions) {
      value = parse_formatted_number(column.texts.prefix(cell.text()), ',');
    } else if (const auto form = cell.is_number() ? forms.at(row, cell) : std::nullopt;
               form && form->ambiguous != 0) {
      const bool is_grouped = separators.of(form->ambiguous) == Use::kThousands;
      value =
          parse_formatted_number(column.original_text(row),
                                 is_grouped ? other_separator(form->ambiguous) : form->ambiguous);
    }
    if (!value || !std::isfinite(*value)) {
      return cell;
    }
    return std::ranges::contains(missing, *value) ? Cell() : Cell::of_number(*value);
  });
  return true;
}

}  // namespace gradmill::table
