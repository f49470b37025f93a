#include "table/encoder.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/error.h"
#include "formats/text.h"
#include "table/date_text.h"
#include "table/names.h"

namespace gradmill::table {
namespace {

std::size_t features_of(const NumberInput& input) {
  return 1 + (input.has_gaps ? 1 : 0) + (input.edges.empty() ? 0 : input.edges.size() - 1) +
         2 * input.periods.size();
}

std::size_t features_of(const CategoryInput& input) {
  const bool is_pair = input.values.size() == 2 && !input.has_others;
  return is_pair ? 1 : input.values.size() + (input.has_others ? 1 : 0);
}

constexpr double kBent = 3;
constexpr double kFloatStep = 1e-7;  // What a float tells apart from 1.

double bent(double z) {
  constexpr double kFlat = 1e9;  // The curve is flat from here on, and squares do not overflow.
  z = std::clamp(z, -kFlat, kFlat);
  return z / std::sqrt(1 + z / kBent * (z / kBent));
}

double unbent(double feature) {
  return feature / std::sqrt(std::max(kFloatStep, 1 - feature / kBent * (feature / kBent)));
}

/// Writes the features of a number to `to`.
[[gnu::always_inline]] inline void write(const NumberInput& input,
                                         std::optional<double> value,
                                         float* to) {
  const double x = value ? *value : *input.middle;
  const double z = (x - input.mean) / input.deviation;
  *to++ = static_cast<float>(input.is_bent ? bent(z) : z);
  if (input.has_gaps) {
    *to++ = value ? 0.0F : 1.0F;
  }
  for (std::size_t n = 0; n + 1 < input.edges.size(); ++n) {
    const double share = (x - input.edges[n]) / (input.edges[n + 1] - input.edges[n]);
    *to++ = static_cast<float>(std::clamp(share, 0.0, 1.0) - 0.5);
  }
  for (const double period : input.periods) {
    for (const double turns : {x / period, x / period + 0.25}) {
      *to++ = static_cast<float>(4 * std::abs(turns - std::floor(turns) - 0.5) - 1);
    }
  }
}

/// Writes the features of the value at this place among the input's; of others without one.
void write(const CategoryInput& input, std::optional<std::size_t> place, float* to) {
  const std::size_t features = features_of(input);
  if (input.values.size() == 2 && !input.has_others) {
    *to = !place ? 0.0F : *place == 0 ? -1.0F : 1.0F;
    return;
  }
  std::fill_n(to, features, 0.0F);
  if (place) {
    to[*place] = 1;
  } else if (input.has_others) {
    to[features - 1] = 1;
  }
}

/// What it takes to read the cells of a column, and to name it.
struct CellSource {
  const std::string& name;
  const TextPool& texts;
};

Error unfit(const CellSource& column, Cell cell, std::uint32_t row, const std::string& wanted) {
  return invalid_input(
      "column " + formats::in_quotes(column.name) + " has " +
      (cell.is_gap() ? "no value" : formats::in_quotes(column.texts.in_words(cell))) + " in row " +
      std::to_string(row + 1) + "; the model takes " + wanted + " there");
}

/// As value_for(), of a cell that has no number which the input takes.
std::optional<double> value_for_odd(const NumberInput& input,
                                    const CellSource& column,
                                    Cell cell,
                                    std::uint32_t row) {
  if (cell.is_number()) {
    throw unfit(column, cell, row, "numbers up to 3.4e38");
  }
  const bool is_date = !input.date_format.empty();
  const std::optional<double> seconds =
      cell.is_text() && is_date ? seconds_of(column.texts[cell.text()], input.date_format)
                                : std::nullopt;
  if (!seconds && (!input.middle ||
                   (cell.is_text() && !input.takes_for_gap(column.texts.beginning(cell.text()))))) {
    throw unfit(column, cell, row, is_date ? "dates as " + input.date_format : "numbers");
  }
  return seconds;
}

/// The number in a cell; nothing for a gap. The row is for messages.
[[gnu::always_inline]] inline std::optional<double> value_for(const NumberInput& input,
                                                              const CellSource& column,
                                                              Cell cell,
                                                              std::uint32_t row) {
  return cell.is_number() && input.takes(cell.number()) ? cell.number()
                                                        : value_for_odd(input, column, cell, row);
}

/// The place of a cell among the values; nothing for others.
std::optional<std::size_t> value_for(const CategoryInput& input,
                                     const CellSource& column,
                                     Cell cell,
                                     std::uint32_t /*row*/) {
  const std::string text = column.texts.in_words(cell);
  const auto found = std::lower_bound(input.values.begin(), input.values.end(), text);
  return found != input.values.end() && *found == text
             ? std::optional(static_cast<std::size_t>(found - input.values.begin()))
             : std::nullopt;
}

Cell decoded(const NumberInput& input, const float* features, TextPool& /*texts*/) {
  const double x = (input.is_bent ? unbent(*features) : *features) * input.deviation + input.mean;
  return (input.has_gaps && features[1] != 0) || !std::isfinite(x) ? Cell() : Cell::of_number(x);
}

Cell decoded(const CategoryInput& input, const float* features, TextPool& texts) {
  const bool is_pair = features_of(input) < input.values.size();
  for (std::size_t n = 0; n < input.values.size(); ++n) {
    if (is_pair ? *features == (n == 0 ? -1.0F : 1.0F) : features[n] == 1) {
      return Cell::of_text(texts.place_of(input.values[n]));
    }
  }
  return {};
}

}  // namespace

std::vector<std::string> Header::target_names(const std::string& unnamed) const {
  std::vector<std::string> all = targets;
  for (std::size_t k = 0; !has_names && k < all.size(); ++k) {
    all[k] = all.size() == 1 ? unnamed : unnamed + ' ' + std::to_string(k + 1);
  }
  return all;
}

bool NumberInput::takes(double number) const {
  constexpr double kBeyondFloats = 0x1.ffffffp127;  // The least that is rounded to infinity.
  return is_bent || std::abs((number - mean) / deviation) < kBeyondFloats;
}

double NumberInput::rounding(double number) const {
  constexpr double kWholeFloats = 0x1p22;  // Below, floats have places behind the point.
  if (!is_bent && mean == 0 && number == std::floor(number) && std::abs(number) < kWholeFloats) {
    return 0;
  }
  const double z = (number - mean) / deviation;
  const double share = kFloatStep * (is_bent ? 1 + z / kBent * (z / kBent) : 1);
  return share < 0.1 ? share * std::abs(number - mean) : std::numeric_limits<double>::infinity();
}

bool NumberInput::takes_for_gap(std::string_view word) const {
  return has_words &&
         (date_format.empty() || word.find_first_of("123456789") == std::string_view::npos);
}

std::size_t EncodedColumn::features() const {
  return std::visit([](const auto& one) { return features_of(one); }, input);
}

Encoder::Encoder(Header header, std::vector<EncodedColumn> columns)
    : header_(std::move(header)), columns_(std::move(columns)) {
  for (const EncodedColumn& column : columns_) {
    features_ += column.features();
  }
}

Encoder Encoder::plain(std::size_t features, std::size_t targets) {
  NumberInput as_it_is;
  as_it_is.middle.reset();
  as_it_is.is_bent = false;
  Header header;
  std::vector<EncodedColumn> columns;
  for (std::size_t n = 1; n <= features + targets; ++n) {
    const std::string& name = header.names.emplace_back(std::to_string(n));
    if (n <= features) {
      columns.push_back({name, as_it_is});
    } else {
      header.targets.push_back(name);
    }
  }
  return {std::move(header), std::move(columns)};
}

bool Encoder::is_plain() const {
  Encoder without_medians = *this;
  for (EncodedColumn& column : without_medians.columns_) {
    if (auto* const number = std::get_if<NumberInput>(&column.input)) {
      number->middle.reset();
    }
  }
  return without_medians == plain(features_, header_.targets.size());
}

void Encoder::name_columns(Table& table) const {
  if (table.has_names && header_.has_names) {
    return;
  }
  const std::size_t width = table.columns.size();
  std::vector<std::string> names = header_.names;
  if (width == columns_.size()) {
    names.clear();
    for (const EncodedColumn& column : columns_) {
      names.push_back(column.name);
    }
  } else if (width != names.size()) {
    const std::set<std::string_view> targets(header_.targets.begin(), header_.targets.end());
    std::erase_if(names, [&](const std::string& name) { return targets.contains(name); });
  }
  if (width != names.size()) {
    throw invalid_input("has " + columns_text(width) + "; the model takes " +
                        std::to_string(names.size()) + ", or " +
                        std::to_string(header_.names.size()) + " with the label" +
                        (header_.has_names ? ", or a first row with their names, such as " +
                                                 formats::in_quotes(columns_.front().name)
                                           : ""));
  }
  for (std::size_t n = 0; n < width; ++n) {
    table.columns[n].name = names[n];
  }
}

std::vector<float> Encoder::encode(const Table& table, std::span<const std::uint32_t> rows) const {
  std::map<std::string_view, const Column*> by_name;
  for (const Column& column : table.columns) {
    by_name.emplace(column.name, &column);
  }
  std::vector<float> features(rows.size() * features_);
  std::size_t first = 0;
  for (const EncodedColumn& column : columns_) {
    const auto found = by_name.find(column.name);
    if (found == by_name.end()) {
      throw invalid_input("the table has no column " + formats::in_quotes(column.name) +
                          ", which the model takes");
    }
    const Column& from = *found->second;
    std::visit(
        [&](const auto& input) {
          for (std::size_t n = 0; n < rows.size(); ++n) {
            const std::uint32_t origin = table.origins.empty() ? rows[n] : table.origins[rows[n]];
            write(input,
                  value_for(input, {from.name, from.texts}, from.cells[rows[n]], origin),
                  &features[n * features_ + first]);
          }
        },
        column.input);
    first += column.features();
  }
  return features;
}

std::vector<float> Encoder::encode(const CellRows& rows,
                                   std::size_t first,
                                   std::size_t count) const {
  std::vector<float> features(count * features_);
  float* to = features.data();
  const Cell* cell = rows.cells.data() + first * columns_.size();
  for (auto row = static_cast<std::uint32_t>(first); row < first + count; ++row) {
    for (const EncodedColumn& column : columns_) {
      std::visit(
          [&](const auto& input) {
            write(input, value_for(input, {column.name, rows.texts}, *cell++, row), to);
            to += features_of(input);
          },
          column.input);
    }
  }
  return features;
}

Table Encoder::decode(std::span<const float> features) const {
  Table table;
  table.has_names = header_.has_names;
  table.has_dates_as_seconds = true;
  table.columns.reserve(columns_.size() + header_.targets.size());
  std::size_t first = 0;
  for (const EncodedColumn& encoded : columns_) {
    Column& column = table.columns.emplace_back();
    column.name = encoded.name;
    for (std::size_t at = first; at < features.size(); at += features_) {
      column.cells.push_back(
          std::visit([&](const auto& input) { return decoded(input, &features[at], column.texts); },
                     encoded.input));
    }
    first += encoded.features();
  }
  return table;
}

}  // namespace gradmill::table
