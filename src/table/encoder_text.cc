// JSON serialisation of Encoder. The keys are part of the model file format and must not change.
#include <algorithm>
#include <cmath>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "table/encoder.h"

namespace gradmill::table {
namespace {

using nlohmann::ordered_json;

ordered_json in_json(const NumericInput& input) {
  return {{"type", input.date_format.empty() ? "number" : "date"},
          {"mean", input.mean},
          {"deviation", input.deviation},
          {"median", input.median.value_or(0)},
          {"gaps", input.has_missing_indicator},
          {"format", input.date_format},
          {"edges", input.edges},
          {"periods", input.periods},
          {"bent", input.is_clipped},
          {"words", input.allows_invalid_text}};
}

ordered_json in_json(const CategoricalInput& input) {
  return {{"type", "category"}, {"values", input.values}, {"others", input.has_others}};
}

bool is_usable(const NumericInput& input) {
  const auto is_finite = [](double value) { return std::isfinite(value); };
  return is_finite(input.mean) && is_finite(input.deviation) && input.deviation > 0 &&
         is_finite(*input.median) &&
         std::all_of(
             input.periods.begin(), input.periods.end(), [](double one) { return one >= 1; }) &&
         std::all_of(input.edges.begin(), input.edges.end(), is_finite) &&
         input.edges.size() != 1 &&
         std::adjacent_find(input.edges.begin(), input.edges.end(), std::greater_equal<>()) ==
             input.edges.end();
}

bool is_usable(const CategoricalInput& input) {
  return (input.has_others || !input.values.empty()) &&
         std::is_sorted(input.values.begin(), input.values.end());
}

std::variant<NumericInput, CategoricalInput> input_from(const nlohmann::json& json) {
  if (json.at("type") == "category") {
    return CategoricalInput{.values = json.at("values").get<std::vector<std::string>>(),
                            .has_others = json.at("others").get<bool>()};
  }
  return NumericInput{.mean = json.at("mean").get<double>(),
                      .deviation = json.at("deviation").get<double>(),
                      .median = json.at("median").get<double>(),
                      .has_missing_indicator = json.at("gaps").get<bool>(),
                      .date_format = json.at("format").get<std::string>(),
                      .edges = json.at("edges").get<std::vector<double>>(),
                      .periods = json.at("periods").get<std::vector<double>>(),
                      .is_clipped = json.at("bent").get<bool>(),
                      .allows_invalid_text = json.at("words").get<bool>()};
}

/// Rejects deeply nested JSON, which would use excessive memory. This is a separate pass that
/// discards all values, because nlohmann's callback parser takes quadratic time on arrays of
/// objects that it keeps.
void check_depth(std::string_view text) {
  constexpr int kDeepest = 4;  // The depth of inputs[i].edges[j].
  const nlohmann::json nothing =
      nlohmann::json::parse(text, [](int depth, auto /*event*/, const auto& /*value*/) {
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
  return ordered_json{{"columns", header_.names},
                      {"targets", header_.targets},
                      {"named", header_.has_header},
                      {"inputs", std::move(list)}}
      .dump(-1, ' ', false, ordered_json::error_handler_t::replace);
}

Encoder Encoder::from_text(std::string_view text) {
  std::vector<EncodedColumn> columns;
  Header header;
  try {
    check_depth(text);
    const nlohmann::json all = nlohmann::json::parse(text);
    all.at("columns").get_to(header.names);
    all.at("targets").get_to(header.targets);
    all.at("named").get_to(header.has_header);
    for (const nlohmann::json& json : all.at("inputs")) {
      columns.push_back({json.at("name").get<std::string>(), input_from(json)});
    }
  } catch (const nlohmann::json::exception&) {
    throw invalid_input("the model's encoder is corrupt");
  }
  // Every input and target must refer to a distinct column of the header.
  std::set<std::string> left(header.names.begin(), header.names.end());
  if (left.size() < header.names.size() ||
      !std::all_of(header.targets.begin(), header.targets.end(), [&](const std::string& name) {
        return left.erase(name) == 1;
      })) {
    throw invalid_input("the model's encoder is corrupt");
  }
  for (const EncodedColumn& column : columns) {
    if (left.erase(column.name) == 0 ||
        !std::visit([](const auto& input) { return is_usable(input); }, column.input)) {
      throw invalid_input("the model's encoder is corrupt");
    }
  }
  return {std::move(header), std::move(columns)};
}

}  // namespace gradmill::table
