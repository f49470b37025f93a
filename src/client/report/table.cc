#include "client/report/table.h"

#include <algorithm>
#include <numeric>
#include <ostream>
#include <utility>

#include "base/check.h"
#include "base/environment.h"
#include "base/number.h"
#include "base/plain_text.h"

namespace gradmill::client {
namespace {

constexpr std::size_t kColumnGap = 2;

bool fits_table_width(const std::vector<std::size_t>& widths) {
  return std::reduce(widths.begin(), widths.end()) + kColumnGap * widths.size() <=
         table_width() + kColumnGap;
}

/// Removes and returns the leading words of `text` that fit `width`, and at least one.
std::string_view take_wrapped_line(std::string_view& text, std::size_t width) {
  std::size_t end = cut_to_columns(text, width).size();
  if (end < text.size()) {
    const std::size_t space = text.rfind(' ', end);
    end = std::min(space == std::string_view::npos ? text.find(' ') : space, text.size());
  }
  const std::string_view first = text.substr(0, end);
  text.remove_prefix(std::min(end + 1, text.size()));
  return first;
}

}  // namespace

std::size_t table_width() {
  constexpr std::size_t kDefault = 100;
  return std::max<std::size_t>(
      kDefault,
      parse_integer<std::uint16_t>(environment_variable("COLUMNS").value_or("")).value_or(0));
}

void Table::add(std::vector<std::string> cells) {
  GRADMILL_CHECK(cells.size() == columns_.size());
  for (std::string& cell : cells) {
    cell = cell.empty() ? "-" : plain_line(cell);
  }
  rows_.push_back(std::move(cells));
}

void Table::erase_column(std::size_t column) {
  const auto at = static_cast<std::ptrdiff_t>(column);
  columns_.erase(columns_.begin() + at);
  for (auto& row : rows_) {
    row.erase(row.begin() + at);
  }
}

void Table::omit_empty_columns() {
  for (std::size_t n = columns_.size(); n-- > 1 && !rows_.empty();) {
    if (std::ranges::all_of(rows_, [n](const auto& row) { return row[n] == "-"; })) {
      erase_column(n);
    }
  }
}

std::vector<std::size_t> Table::natural_widths() const {
  std::vector<std::size_t> widths(columns_.size());
  for (std::size_t n = 0; n < widths.size(); ++n) {
    widths[n] = columns_of(columns_[n].header);
    for (const auto& row : rows_) {
      widths[n] = std::max(widths[n], columns_of(row[n]));
    }
  }
  return widths;
}

std::vector<std::size_t> Table::wrapped_widths() const {
  constexpr std::size_t kWrappedWidthMin = 20;
  std::vector<std::size_t> widths = natural_widths();
  std::vector<std::size_t> slack(widths.size());
  for (std::size_t n = 0; n < widths.size(); ++n) {
    std::size_t least = std::max(kWrappedWidthMin, columns_of(columns_[n].header));
    for (const auto& row : rows_) {
      for (std::string_view rest = row[n]; !rest.empty();) {
        least = std::max(least, columns_of(take_wrapped_line(rest, least)));
      }
    }
    slack[n] = widths[n] - std::min(widths[n], least);
  }
  while (!fits_table_width(widths) && std::ranges::max(slack) > 0) {
    const auto n = static_cast<std::size_t>(std::ranges::max_element(slack) - slack.begin());
    --slack[n];
    --widths[n];
  }
  return widths;
}

void Table::write(std::ostream& to) const {
  Table shown = *this;
  if (!fits_table_width(natural_widths())) {
    shown.omit_empty_columns();
  }
  for (const std::string& name : dispensable_) {
    const auto found = std::ranges::find(shown.columns_, name, &Column::header);
    if (found != shown.columns_.end() && !fits_table_width(shown.natural_widths())) {
      shown.erase_column(static_cast<std::size_t>(found - shown.columns_.begin()));
    }
  }
  const std::vector<std::size_t> widths = shown.wrapped_widths();
  std::vector<std::string> header(widths.size());
  std::ranges::transform(shown.columns_, header.begin(), &Column::header);
  std::string text = shown.line(header, widths);
  for (const auto& row : shown.rows_) {
    text += shown.line(row, widths);
  }
  to << text << std::flush;
}

std::string Table::line(const std::vector<std::string>& cells,
                        const std::vector<std::size_t>& widths) const {
  std::string text;
  std::vector<std::string_view> rest(cells.begin(), cells.end());
  while (!std::ranges::all_of(rest, &std::string_view::empty)) {
    for (std::size_t n = 0; n < rest.size(); ++n) {
      const std::string part(take_wrapped_line(rest[n], widths[n]));
      const std::string blanks(widths[n] - std::min(widths[n], columns_of(part)), ' ');
      text += columns_[n].align == Align::kRight ? blanks + part : part + blanks;
      text.append(kColumnGap, ' ');
    }
    text.erase(text.find_last_not_of(' ') + 1);
    text += '\n';
  }
  return text;
}

void write_properties(std::ostream& to, const Properties& all) {
  std::size_t width = 0;
  for (const auto& property : all) {
    width = std::max(width, columns_of(plain_line(property.first)));
  }
  for (const auto& [name, value] : all) {
    const std::string shown = plain_line(name);
    to << shown << (shown.empty() ? ' ' : ':') << std::string(width - columns_of(shown) + 2, ' ')
       << (value.empty() ? "-" : plain_line(value)) << '\n';
  }
  to << std::flush;
}

}  // namespace gradmill::client
