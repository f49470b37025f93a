// The encoder as JSON, as model files keep it.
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

ordered_json in_json(const NumberInput& input) {
  return {{"type", input.date_format.empty() ? "number" : "date"},
          {"mean", input.mean},
          {"deviation", input.deviation},
          {"median", input.middle.value_or(0)},
          {"gaps", input.has_gaps},
          {"format", input.date_format},
          {"edges", input.edges},
          {"periods", input.periods},
          {"bent", input.is_bent},
          {"words", input.has_words}};
}

ordered_json in_json(const CategoryInput& input) {
  return {{"type", "category"}, {"values", input.values}, {"others", input.has_others}};
}

bool is_usable(const NumberInput& input) {
  const auto is_finite = [](double value) { return std::isfinite(value); };
  return is_finite(input.mean) && is_finite(input.deviation) && input.deviation > 0 &&
         is_finite(*input.middle) &&
         std::all_of(
             input.periods.begin(), input.periods.end(), [](double one) { return one >= 1; }) &&
         std::all_of(input.edges.begin(), input.edges.end(), is_finite) &&
         input.edges.size() != 1 &&
         std::adjacent_find(input.edges.begin(), input.edges.end(), std::greater_equal<>()) ==
             input.edges.end();
}

bool is_usable(const CategoryInput& input) {
  return (input.has_others || !input.values.empty()) &&
         std::is_sorted(input.values.begin(), input.values.end());
}

std::variant<NumberInput, CategoryInput> input_from(const nlohmann::json& json) {
  if (json.at("type") == "category") {
    return CategoryInput{.values = json.at("values").get<std::vector<std::string>>(),
                         .has_others = json.at("others").get<bool>()};
  }
  return NumberInput{.mean = json.at("mean").get<double>(),
                     .deviation = json.at("deviation").get<double>(),
                     .middle = json.at("median").get<double>(),
                     .has_gaps = json.at("gaps").get<bool>(),
                     .date_format = json.at("format").get<std::string>(),
                     .edges = json.at("edges").get<std::vector<double>>(),
                     .periods = json.at("periods").get<std::vector<double>>(),
                     .is_bent = json.at("bent").get<bool>(),
                     .has_words = json.at("words").get<bool>()};
}

/// Deep values cost much memory. This pass keeps no value, since a parser with a callback looks
/// through a whole list at the end of each object that it keeps there.
void check_depth(std::string_view text) {
  constexpr int kDeepest = 4;  // An edge of an input.
  const nlohmann::json nothing =
      nlohmann::json::parse(text, [](int depth, auto /*event*/, const auto& /*value*/) {
        return depth <= kDeepest ? false : throw invalid_input("its encoder is damaged");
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
                      {"named", header_.has_names},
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
    all.at("named").get_to(header.has_names);
    for (const nlohmann::json& json : all.at("inputs")) {
      columns.push_back({json.at("name").get<std::string>(), input_from(json)});
    }
  } catch (const nlohmann::json::exception&) {
    throw invalid_input("its encoder is damaged");
  }
  // Each input and target is a column of its own.
  std::set<std::string> left(header.names.begin(), header.names.end());
  if (left.size() < header.names.size() ||
      !std::all_of(header.targets.begin(), header.targets.end(), [&](const std::string& name) {
        return left.erase(name) == 1;
      })) {
    throw invalid_input("its encoder is damaged");
  }
  for (const EncodedColumn& column : columns) {
    if (left.erase(column.name) == 0 ||
        !std::visit([](const auto& input) { return is_usable(input); }, column.input)) {
      throw invalid_input("its encoder is damaged");
    }
  }
  return {std::move(header), std::move(columns)};
}

}  // namespace gradmill::table
