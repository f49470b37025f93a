// JSON serialisation of Encoder. The keys are part of the model file format and must not change.
#include <algorithm>
#include <cmath>
#include <limits>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/json_text.h"
#include "table/encode/derived_column.h"
#include "table/encode/encoder.h"

namespace gradmill::table {
namespace {

using nlohmann::ordered_json;

constexpr std::array<std::string_view, 4> kClockNames = {"instant", "local", "utc", "shifted"};
constexpr std::array<std::string_view, 3> kUseNames = {"unknown", "decimals", "thousands"};

template <class Enum>
Enum named_value(std::span<const std::string_view> names, const std::string& name) {
  const auto found = std::ranges::find(names, name);
  require_input(found != names.end(), "the model's encoder is corrupt");
  return static_cast<Enum>(found - names.begin());
}

ordered_json in_json(const NumericInput& input) {
  ordered_json json = {{"type", input.date_format.empty() ? "number" : "date"},
                       {"mean", input.mean},
                       {"deviation", input.deviation},
                       {"median", input.median.value_or(0)},
                       {"gaps", input.has_missing_indicator},
                       {"format", input.date_format},
                       {"edges", input.edges},
                       {"periods", input.periods},
                       {"bent", input.is_clipped},
                       {"words", input.allows_invalid_text}};
  if (!input.date_format.empty()) {
    json["clock"] = kClockNames.at(std::to_underlying(input.clock));
  }
  if (!input.codes.empty()) {
    json["codes"] = input.codes;
  }
  if (!input.missing_markers.empty()) {
    json["missing_markers"] = input.missing_markers;
  }
  return json;
}

ordered_json in_json(const NgramInput& input) {
  return {{"type", "text"},
          {"term_hashes", input.terms.text()},
          {"idf", input.idf},
          {"slots", input.slots},
          {"counts", input.counts_terms}};
}

ordered_json in_json(const DerivedColumn& column) {
  ordered_json json = {
      {"operation", enum_names(column.operation).at(std::to_underlying(column.operation))},
      {"left", column.left},
      {"right", column.right},
      {"means", column.means}};
  json.update(in_json(column.input));
  return json;
}

ordered_json in_json(const CategoricalInput& input) {
  return {{"type", "category"}, {"values", input.values}, {"others", input.has_others}};
}

ordered_json in_json(const TextFormat& format) {
  ordered_json json = {{"prefers_decimal_comma", format.prefers_decimal_comma}};
  if (format.delimiter) {
    json["delimiter"] = std::string(1, *format.delimiter);
  }
  if (format.decimal) {
    json["decimal"] = std::string(1, *format.decimal);
  }
  if (format.has_header.has_value()) {
    json["header"] = *format.has_header;
  }
  if (!format.encoding.empty()) {
    json["encoding"] = format.encoding;
  }
  if (format.na_values) {
    json["na_values"] = *format.na_values;
  }
  return json;
}

TextFormat text_format_from(const nlohmann::json& json) {
  const auto character = [&](const char* key) {
    const std::string text = json.value(key, "");
    return text.empty() ? std::nullopt : std::optional(text.front());
  };
  TextFormat format = {.delimiter = character("delimiter"),
                       .decimal = character("decimal"),
                       .encoding = json.value("encoding", ""),
                       .prefers_decimal_comma = json.value("prefers_decimal_comma", false)};
  if (json.contains("header")) {
    format.has_header = json.at("header").get<bool>();
  }
  if (json.contains("na_values")) {
    format.na_values = json.at("na_values").get<std::vector<std::string>>();
  }
  format.check();
  return format;
}

bool is_usable(const NumericInput& input) {
  const auto is_finite = [](double value) { return std::isfinite(value); };
  return is_finite(input.mean) && is_finite(input.deviation) && input.deviation > 0 &&
         is_finite(*input.median) &&
         std::all_of(input.periods.begin(),
                     input.periods.end(),
                     [](double period) { return period >= 1; }) &&
         std::all_of(input.edges.begin(), input.edges.end(), is_finite) &&
         input.edges.size() != 1 && std::ranges::is_sorted(input.codes) &&
         std::ranges::is_sorted(input.missing_markers) &&
         std::adjacent_find(input.edges.begin(), input.edges.end(), std::greater_equal<>()) ==
             input.edges.end();
}

bool is_usable(const CategoricalInput& input) {
  return (input.has_others || !input.values.empty()) &&
         std::is_sorted(input.values.begin(), input.values.end());
}

bool is_usable(const NgramInput& input) {
  return input.slots >= 1 && input.slots <= NgramInput::kSlotsMax &&
         input.idf.size() == input.terms.size() && std::ranges::all_of(input.idf, [](float weight) {
           return weight > 0 && std::isfinite(weight);
         });
}

decltype(EncodedColumn::input) input_from(const nlohmann::json& json) {
  if (json.at("type") == "text") {
    NgramInput input;
    input.terms = json.contains("terms")  // Formats 6 and 7 have the terms themselves.
                      ? HashedTerms::of(json.at("terms").get<std::vector<std::string>>())
                      : HashedTerms::from_text(json.at("term_hashes").get<std::string>());
    json.at("idf").get_to(input.idf);
    const nlohmann::json& slots = json.at("slots");
    input.slots = slots.is_number_unsigned() ? slots.get<std::uint32_t>() : 0;
    input.counts_terms = json.value("counts", false);
    return input;
  }
  if (json.at("type") == "category") {
    return CategoricalInput{.values = json.at("values").get<std::vector<std::string>>(),
                            .has_others = json.at("others").get<bool>()};
  }
  return NumericInput{
      .mean = json.at("mean").get<double>(),
      .deviation = json.at("deviation").get<double>(),
      .median = json.at("median").get<double>(),
      .has_missing_indicator = json.at("gaps").get<bool>(),
      .date_format = json.at("format").get<std::string>(),
      .edges = json.at("edges").get<std::vector<double>>(),
      .periods = json.at("periods").get<std::vector<double>>(),
      .is_clipped = json.at("bent").get<bool>(),
      .allows_invalid_text = json.at("words").get<bool>(),
      .codes = json.value("codes", std::vector<double>()),
      .missing_markers = json.value("missing_markers", std::vector<std::uint32_t>()),
      .clock = named_value<NumericInput::Clock>(
          kClockNames, json.value("clock", json.at("type") == "date" ? "instant" : "local"))};
}

DerivedColumn derived_from(const nlohmann::json& json, std::span<const EncodedColumn> columns) {
  constexpr const char* kCorrupt = "the model's encoder is corrupt";
  const auto index = [&](const char* key) {
    require_input(json.at(key).is_number_unsigned() && json.at(key) < columns.size(), kCorrupt);
    return json.at(key).get<std::uint32_t>();
  };
  require_input(json.at("type") == "number", kCorrupt);
  DerivedColumn column = {.operation = named_value<DerivedColumn::Operation>(
                              enum_names(DerivedColumn::Operation()), json.at("operation")),
                          .left = index("left"),
                          .right = index("right"),
                          .input = std::get<NumericInput>(input_from(json))};
  for (const double mean : json.at("means").get<std::vector<double>>()) {
    require_input(std::abs(mean) <= std::numeric_limits<float>::max(), kCorrupt);
    column.means.push_back(static_cast<float>(mean));
  }
  const auto* const category = std::get_if<CategoricalInput>(&columns[column.right].input);
  require_input(
      can_derive(column.operation, columns[column.left], columns[column.right]) &&
          column.means.size() == (category != nullptr ? category->values.size() + 1 : 0) &&
          is_usable(column.input) && column.input.date_format.empty() &&
          column.input.codes.empty() && column.input.periods.empty(),
      kCorrupt);
  return column;
}

/// Rejects deeply nested JSON, which would use excessive memory. This is a separate pass that
/// discards all values, because nlohmann's callback parser takes quadratic time on arrays of
/// objects that it keeps.
void check_depth(std::string_view text) {
  constexpr int kDeepest = 4;  // The depth of inputs[i].edges[j].
  const nlohmann::json nothing =
      parse_json(text, OnMalformed::kThrow, [](int depth, auto /*event*/, const auto& /*value*/) {
        return depth <= kDeepest ? false : throw invalid_input("the model's encoder is corrupt");
      });
}

}  // namespace

std::string Encoder::text() const {
  auto list = ordered_json::array();
  for (const EncodedColumn& column : columns_) {
    ordered_json json = {{"name", column.name}};
    json.update(std::visit([](const auto& input) { return in_json(input); }, column.input));
    list.push_back(std::move(json));
  }
  ordered_json all = {{"columns", header_.names},
                      {"targets", header_.targets},
                      {"named", header_.has_header},
                      {"inputs", std::move(list)}};
  if (is_compact_) {
    all["compact"] = true;
  }
  for (const DerivedColumn& column : derived_) {
    all["derived"].push_back(in_json(column));
  }
  if (!header_.identifiers.empty()) {
    all["identifiers"] = header_.identifiers;
  }
  if (!header_.weight.empty()) {
    all["sample_weight"] = header_.weight;
  }
  if (!header_.target_classes.empty()) {
    all["target_classes"] = header_.target_classes;
  }
  if (header_.format != TextFormat()) {
    all["text_format"] = in_json(header_.format);
  }
  for (const auto& [name, used] : header_.separators) {
    all["separators"][name] = {{"point", kUseNames.at(std::to_underlying(used.point))},
                               {"comma", kUseNames.at(std::to_underlying(used.comma))}};
  }
  if (header_.delimiter) {
    all["found_delimiter"] = std::string(*header_.delimiter == 0 ? 0 : 1, *header_.delimiter);
  }
  if (header_.is_normalized) {
    all["nfc"] = true;
  }
  if (header_.has_empty_rows) {
    all["empty_rows"] = true;
  }
  for (const auto& [name, unit] : header_.units) {
    all["units"][name] = {{"symbol", unit.symbol}, {"decimal_comma", unit.decimal == ','}};
  }
  return all.dump(-1, ' ', false, ordered_json::error_handler_t::replace);
}

Encoder Encoder::from_text(std::string_view text) {
  std::vector<EncodedColumn> columns;
  std::vector<DerivedColumn> derived;
  Header header;
  bool is_compact = false;
  try {
    check_depth(text);
    const nlohmann::json all = parse_json(text);
    all.at("columns").get_to(header.names);
    all.at("targets").get_to(header.targets);
    all.at("named").get_to(header.has_header);
    header.format = text_format_from(all.value("text_format", nlohmann::json::object()));
    is_compact = all.value("compact", false);
    for (const auto& [name, unit] : all.value("units", nlohmann::json::object_t())) {
      header.units[name] = {unit.at("symbol").get<std::string>(),
                            unit.at("decimal_comma").get<bool>() ? ',' : '.'};
    }
    for (const std::string& name : all.value("point_columns", std::vector<std::string>())) {
      header.separators[name].point = Use::kDecimals;  // Formats 6 and 7 have only these.
    }
    for (const auto& [name, used] : all.value("separators", nlohmann::json::object_t())) {
      header.separators[name] = {named_value<Use>(kUseNames, used.at("point")),
                                 named_value<Use>(kUseNames, used.at("comma"))};
    }
    if (all.contains("found_delimiter")) {
      header.delimiter = all.at("found_delimiter").get<std::string>()[0];
    }
    header.is_normalized = all.value("nfc", false);
    header.has_empty_rows = all.value("empty_rows", false);
    header.identifiers = all.value("identifiers", header.identifiers);
    header.weight = all.value("sample_weight", "");
    header.target_classes = all.value("target_classes", header.target_classes);
    for (const nlohmann::json& json : all.at("inputs")) {
      columns.push_back({json.at("name").get<std::string>(), input_from(json)});
    }
    for (const nlohmann::json& json : all.value("derived", nlohmann::json::array())) {
      require_input(is_compact, "the model's encoder is corrupt");
      derived.push_back(derived_from(json, columns));
    }
  } catch (const nlohmann::json::exception&) {
    throw invalid_input("the model's encoder is corrupt");
  }
  // Every input and target must refer to a distinct column of the header.
  std::set<std::string> left(header.names.begin(), header.names.end());
  if (left.size() < header.names.size() ||
      (!header.target_classes.empty() && header.target_classes.size() != header.targets.size()) ||
      !std::all_of(header.targets.begin(), header.targets.end(), [&](const std::string& name) {
        return left.erase(name) == 1;
      })) {
    throw invalid_input("the model's encoder is corrupt");
  }
  for (const EncodedColumn& column : columns) {
    if (left.erase(column.name) == 0 ||
        (!is_compact && std::holds_alternative<NgramInput>(column.input)) ||
        !std::visit([](const auto& input) { return is_usable(input); }, column.input)) {
      throw invalid_input("the model's encoder is corrupt");
    }
  }
  return {std::move(header), std::move(columns), is_compact, std::move(derived)};
}

}  // namespace gradmill::table
