#include "table/encode/encoder.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <type_traits>
#include <utility>

#include <fmt/core.h>

#include "base/checksum.h"
#include "base/error.h"
#include "base/formats/text.h"
#include "table/cell_text.h"
#include "table/column_names.h"
#include "table/date_text.h"
#include "table/encode/compact_row.h"
#include "table/encode/derived_column.h"
#include "table/read/source/names.h"
#include "table/unicode.h"

namespace gradmill::table {
namespace {

std::size_t features_of(const NumericInput& input) {
  return 1 + (input.has_missing_indicator ? 1 : 0) +
         (input.edges.empty() ? 0 : input.edges.size() - 1) + 2 * input.periods.size();
}

std::size_t features_of(const CategoricalInput& input) {
  return input.is_binary() ? 1 : input.values.size() + (input.has_others ? 1 : 0);
}

std::size_t features_of(const NgramInput& input) { return std::size_t{2} * input.slots; }

constexpr double kClipLimit = 3;
constexpr double kFloatStep = 1e-7;  // Approximately the machine epsilon of float.

double smooth_clip(double z) {
  constexpr double kFlat = 1e9;  // The curve has saturated here; clamping prevents overflow.
  z = std::clamp(z, -kFlat, kFlat);
  return z / std::sqrt(1 + z / kClipLimit * (z / kClipLimit));
}

double inverse_smooth_clip(double feature) {
  return feature /
         std::sqrt(std::max(kFloatStep, 1 - feature / kClipLimit * (feature / kClipLimit)));
}

/// Writes the features of a number to `to`.
[[gnu::always_inline]] inline void write(const NumericInput& input,
                                         std::optional<double> value,
                                         float* to) {
  const double x = value ? *value : *input.median;
  const double z = (x - input.mean) / input.deviation;
  *to++ = static_cast<float>(input.is_clipped ? smooth_clip(z) : z);
  if (input.has_missing_indicator) {
    *to++ = value ? 0.0F : 1.0F;
  }
  for (std::size_t n = 0; n + 1 < input.edges.size(); ++n) {
    const double fraction = (x - input.edges[n]) / (input.edges[n + 1] - input.edges[n]);
    *to++ = static_cast<float>(std::clamp(fraction, 0.0, 1.0) - 0.5);
  }
  write_periodic_features(input, x, to);
}

/// Writes the features of a category to `to`. nullopt means a rare, unseen or missing value.
void write(const CategoricalInput& input, std::optional<std::size_t> index, float* to) {
  const std::size_t features = features_of(input);
  if (input.is_binary()) {
    *to = !index ? 0.0F : *index == 0 ? -1.0F : 1.0F;
    return;
  }
  std::fill_n(to, features, 0.0F);
  if (index) {
    to[*index] = 1;
  } else if (input.has_others) {
    to[features - 1] = 1;
  }
}

/// A column's name, for messages, and the string pool that its cells refer to.
struct CellSource {
  const std::string& name;
  const TextPool& texts;
  const Column* column = nullptr;  ///< If set, it names the rows.
};

Error encoding_error(const CellSource& column,
                     Cell cell,
                     std::uint32_t row,
                     const std::string& expected) {
  return invalid_input(fmt::format(
      "column {} has {} in {}; the model expects {}",
      formats::in_quotes(column.name),
      cell.is_missing() ? "no value" : formats::in_quotes(column.texts.format_cell(cell)),
      column.column != nullptr ? column.column->row_name(row) : fmt::format("row {}", row + 1),
      expected));
}

/// Slow path of value_for() for dates, text, missing values and out-of-range numbers.
std::optional<double> value_for_slow(const NumericInput& input,
                                     const CellSource& column,
                                     Cell cell,
                                     std::uint32_t row) {
  if (cell.is_number()) {
    throw encoding_error(column, cell, row, "numbers up to 3.4e38");
  }
  const bool is_date = !input.date_format.empty();
  const std::optional<double> seconds =
      cell.is_text() && is_date ? input.date_seconds(column.texts[cell.text()]) : std::nullopt;
  if (!seconds && (!input.median || (cell.is_text() &&
                                     !input.treats_as_missing(column.texts.prefix(cell.text()))))) {
    throw encoding_error(
        column, cell, row, is_date ? "dates in the format " + input.date_format : "numbers");
  }
  return seconds;
}

/// Returns the cell's numeric value, or nullopt if it is missing. `row` is used in error messages.
[[gnu::always_inline]] inline std::optional<double> value_for(const NumericInput& input,
                                                              const CellSource& column,
                                                              Cell cell,
                                                              std::uint32_t row) {
  return cell.is_number() && input.can_encode(cell.number())
             ? cell.number()
             : value_for_slow(input, column, cell, row);
}

/// Returns the cell's category index, or nullopt if it is not a known category.
std::optional<std::size_t> value_for(const CategoricalInput& input,
                                     const CellSource& column,
                                     Cell cell,
                                     std::uint32_t /*row*/) {
  return input.find(column.texts.format_cell(cell));
}

template <class Input>
[[gnu::always_inline]] inline void encode_cell(const Input& input,
                                               const CellSource& column,
                                               Cell cell,
                                               std::uint32_t row,
                                               bool is_compact,
                                               float* to) {
  if constexpr (std::is_same_v<Input, NgramInput>) {
    input.encode(column.texts.format_cell(cell), {to, features_of(input)});
  } else if (is_compact) {
    write_compact(input, value_for(input, column, cell, row), to);
  } else {
    write(input, value_for(input, column, cell, row), to);
  }
}

/// See Encoder::values().
double operand_of(const EncodedColumn& column,
                  const CellSource& source,
                  Cell cell,
                  std::uint32_t row) {
  if (const auto* const number = std::get_if<NumericInput>(&column.input)) {
    return value_for(*number, source, cell, row).value_or(NAN);
  }
  const auto index = value_for(std::get<CategoricalInput>(column.input), source, cell, row);
  return index ? static_cast<double>(*index) : NAN;
}

const Column& column_named(const Table& table, const std::string& name) {
  const auto found = std::ranges::find(table.columns, name, &Column::name);
  require_input(found != table.columns.end(), "the table lacks a column that the model requires");
  return *found;
}

Cell decode_value(const NgramInput& /*input*/, const float* /*features*/, TextPool& /*texts*/) {
  return {};
}

Cell decode_value(const NumericInput& input, const float* features, TextPool& /*texts*/) {
  const double x =
      (input.is_clipped ? inverse_smooth_clip(*features) : *features) * input.deviation +
      input.mean;
  return (input.has_missing_indicator && features[1] != 0) || !std::isfinite(x)
             ? Cell()
             : Cell::of_number(x);
}

Cell decode_value(const CategoricalInput& input, const float* features, TextPool& texts) {
  for (std::size_t n = 0; n < input.values.size(); ++n) {
    if (input.is_binary() ? *features == (n == 0 ? -1.0F : 1.0F) : features[n] == 1) {
      return Cell::of_text(texts.intern(input.values[n]));
    }
  }
  return {};
}

}  // namespace

std::optional<std::size_t> CategoricalInput::find(std::string_view text) const {
  constexpr std::size_t kScannedMax = 256;  // Bounds the cost of an unknown value.
  const auto exact = std::lower_bound(values.begin(), values.end(), text);
  if (exact != values.end() && *exact == text) {
    return static_cast<std::size_t>(exact - values.begin());
  }
  if (const std::optional<std::size_t> index = by_number.find(text)) {
    return index;
  }
  if (const std::string_view plain = unescape_formula(text); plain.size() < text.size()) {
    return find(plain);
  }
  if (!is_ascii(text)) {
    if (const std::string normalized = normalized_text(text); normalized != text) {
      return find(normalized);
    }
  }
  if (values.size() > kScannedMax) {
    return std::nullopt;
  }
  const std::string folded = folded_spelling(text);
  const auto matches = [&](const std::string& value) {
    return (value.size() == folded.size() || value.size() <= 3) && folded_spelling(value) == folded;
  };
  const auto found = std::ranges::find_if(values, matches);
  if (found == values.end() || std::any_of(found + 1, values.end(), matches)) {
    return std::nullopt;
  }
  return static_cast<std::size_t>(found - values.begin());
}

Separators Header::separators_of(const std::string& column) const {
  const auto found = separators.find(column);
  return found == separators.end() ? Separators() : found->second;
}

char Header::decimal_of(const std::string& column) const {
  const Separators own = separators_of(column);
  if (const char thousands = own.of_thousands(); thousands != 0) {
    return other_separator(thousands);
  }
  return own.point == Use::kDecimals ? '.' : decimal();
}

ReadOptions Header::read_options(ReadOptions given) const {
  TextFormat stored = format;
  stored.decimal.reset();
  given.format = given.format.with_defaults(stored);
  given.expected = names;
  return given;
}

std::vector<std::string> Header::target_names(const std::string& unnamed) const {
  std::vector<std::string> all = targets;
  for (std::size_t k = 0; !has_header && k < all.size(); ++k) {
    all[k] = all.size() == 1 ? unnamed : fmt::format("{} {}", unnamed, k + 1);
  }
  return all;
}

std::uint32_t NumericInput::marker_hash(std::string_view text) {
  return static_cast<std::uint32_t>(checksum(text.substr(0, TextPool::kPrefixBytes)));
}

std::optional<double> NumericInput::date_seconds(std::string_view text) const {
  return parse_date(text, date_format).transform([&](const DateTime& time) {
    return clock == Clock::kInstant ? time.instant() : time.local;
  });
}

bool NumericInput::was_missing_in_training(std::string_view text) const {
  return missing_markers.empty()
             ? allows_invalid_text && text.find_first_of("123456789") == std::string_view::npos
             : std::ranges::binary_search(missing_markers, marker_hash(text));
}

bool NumericInput::treats_as_missing(std::string_view word) const {
  return allows_invalid_text &&
         (date_format.empty() || word.find_first_of("123456789") == std::string_view::npos);
}

std::size_t EncodedColumn::features() const {
  return std::visit([](const auto& typed) { return features_of(typed); }, input);
}

Encoder::Encoder(Header header,
                 std::vector<EncodedColumn> columns,
                 bool is_compact,
                 std::vector<DerivedColumn> derived)
    : header_(std::move(header)),
      columns_(std::move(columns)),
      is_compact_(is_compact),
      derived_(std::move(derived)) {
  std::size_t width = 0;
  for (EncodedColumn& column : columns_) {
    if (auto* const category = std::get_if<CategoricalInput>(&column.input)) {
      category->by_number = NumberIndex(category->values);
    }
    offsets_.push_back(width);
    width += is_compact ? ml::InputLayout{compact_fields(column)}.row_width() : column.features();
  }
  derived_offset_ = width;
  features_ = is_compact ? input_layout().row_width() : width;
}

ml::InputLayout Encoder::input_layout() const {
  ml::InputLayout layout;
  if (!is_compact_) {
    return layout;
  }
  for (const EncodedColumn& column : columns_) {
    const std::vector<ml::InputField> fields = compact_fields(column);
    layout.fields.insert(layout.fields.end(), fields.begin(), fields.end());
  }
  for (const DerivedColumn& column : derived_) {
    layout.fields.append_range(compact_fields({"", column.input}));
  }
  if (layout.dense_inputs() == 0) {
    layout.fields.push_back({.encoding = ml::InputEncoding::kDense});
  }
  return layout;
}

Encoder Encoder::plain(std::size_t features, std::size_t targets) {
  NumericInput identity;
  identity.median.reset();
  identity.is_clipped = false;
  Header header;
  std::vector<EncodedColumn> columns;
  for (std::size_t n = 1; n <= features + targets; ++n) {
    const std::string& name = header.names.emplace_back(std::to_string(n));
    if (n <= features) {
      columns.push_back({name, identity});
    } else {
      header.targets.push_back(name);
    }
  }
  return {std::move(header), std::move(columns)};
}

bool Encoder::is_plain() const {
  Encoder without_medians = *this;
  without_medians.header_.format.prefers_decimal_comma = false;  // Only hints.
  without_medians.header_.delimiter.reset();
  for (EncodedColumn& column : without_medians.columns_) {
    if (auto* const number = std::get_if<NumericInput>(&column.input)) {
      number->median.reset();
    }
  }
  return without_medians == plain(features_, header_.targets.size());
}

void Encoder::name_columns(Table& table) const {
  if (table.has_header && header_.has_header) {
    std::vector<std::string> names;
    std::ranges::transform(table.columns, std::back_inserter(names), &Column::name);
    for (std::size_t n = 0; std::string& name : match_names(std::move(names), header_.names)) {
      table.columns[n++].name = std::move(name);
    }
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
  if (width == 1 && names.size() > 1 && header_.format.delimiter) {
    throw invalid_input(Diagnostic{
        .code = "format_mismatch",
        .message = fmt::format("has 1 column; the model expects {} and stores the delimiter {}",
                               names.size(),
                               formats::in_quotes(std::string(1, *header_.format.delimiter))),
        .remedy = {
            .option = "delimiter",
            .advice = "use {} and the other parsing options for a table in another format"}});
  }
  if (width != names.size()) {
    throw invalid_input(fmt::format("has {}; the model expects {}, or {} with the label{}",
                                    columns_text(width),
                                    names.size(),
                                    header_.names.size(),
                                    header_.has_header && !columns_.empty()
                                        ? ", or a header row with column names such as " +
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
  for (std::size_t k = 0; k < columns_.size(); ++k) {
    const EncodedColumn& column = columns_[k];
    const auto found = by_name.find(column.name);
    if (found == by_name.end()) {
      throw invalid_input("the table has no column " + formats::in_quotes(column.name) +
                          ", which the model requires");
    }
    const Column& from = *found->second;
    std::visit(
        [&](const auto& input) {
          for (std::size_t n = 0; n < rows.size(); ++n) {
            encode_cell(input,
                        {from.name, from.texts, &from},
                        from.cells[rows[n]],
                        rows[n],
                        is_compact_,
                        &features[n * features_ + offsets_[k]]);
          }
        },
        column.input);
  }
  write_derived(features, [&](std::size_t k) { return values(k, table, rows); });
  return features;
}

std::vector<float> Encoder::encode(const CellRows& rows,
                                   std::size_t first,
                                   std::size_t count) const {
  std::vector<float> features(count * features_);
  float* to = features.data();
  const Cell* cell = rows.cells.data() + first * columns_.size();
  for (auto row = static_cast<std::uint32_t>(first); row < first + count; ++row) {
    for (std::size_t k = 0; k < columns_.size(); ++k) {
      std::visit(
          [&](const auto& input) {
            encode_cell(
                input, {columns_[k].name, rows.texts}, *cell++, row, is_compact_, to + offsets_[k]);
          },
          columns_[k].input);
    }
    to += features_;
  }
  write_derived(features, [&](std::size_t k) {
    std::vector<double> operands;
    for (auto row = static_cast<std::uint32_t>(first); row < first + count; ++row) {
      operands.push_back(operand_of(
          columns_[k], {columns_[k].name, rows.texts}, rows.cells[row * columns_.size() + k], row));
    }
    return operands;
  });
  return features;
}

std::vector<double> Encoder::values(std::size_t column,
                                    const Table& table,
                                    std::span<const std::uint32_t> rows) const {
  const Column& from = column_named(table, columns_[column].name);
  std::vector<double> operands(rows.size());
  std::ranges::transform(rows, operands.begin(), [&](std::uint32_t row) {
    return operand_of(columns_[column], {from.name, from.texts, &from}, from.cells[row], row);
  });
  return operands;
}

void Encoder::update_derived(std::span<float> features) const {
  write_derived(features, [&](std::size_t k) {
    std::vector<double> operands;
    TextPool texts;
    for (std::size_t at = offsets_[k]; at < features.size(); at += features_) {
      const Cell cell = read_compact(columns_[k], &features[at], texts);
      operands.push_back(operand_of(columns_[k], {columns_[k].name, texts}, cell, 0));
    }
    return operands;
  });
}

void Encoder::write_derived(
    std::span<float> features,
    const std::function<std::vector<double>(std::size_t)>& values_of) const {
  std::size_t offset = derived_offset_;
  for (const DerivedColumn& column : derived_) {
    const std::vector<double> values =
        derived_values(column, values_of(column.left), values_of(column.right));
    for (std::size_t row = 0; row < values.size(); ++row) {
      write_compact(column.input,
                    std::isfinite(values[row]) ? std::optional(values[row]) : std::nullopt,
                    &features[row * features_ + offset]);
    }
    offset += column.input.has_missing_indicator ? 2 : 1;
  }
}

Table Encoder::decode(std::span<const float> features) const {
  Table table;
  table.has_header = header_.has_header;
  table.has_dates_as_seconds = true;
  table.columns.reserve(columns_.size() + header_.targets.size());
  for (std::size_t k = 0; k < columns_.size(); ++k) {
    Column& column = table.columns.emplace_back();
    column.name = columns_[k].name;
    for (std::size_t at = offsets_[k]; at < features.size(); at += features_) {
      const auto read_expanded = [&](const auto& input) {
        return decode_value(input, &features[at], column.texts);
      };
      column.cells.push_back(is_compact_ ? read_compact(columns_[k], &features[at], column.texts)
                                         : std::visit(read_expanded, columns_[k].input));
    }
  }
  return table;
}

}  // namespace gradmill::table
