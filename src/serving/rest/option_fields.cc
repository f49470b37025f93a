#include "serving/rest/option_fields.h"

#include <cmath>

#include "base/error.h"
#include "pipeline/options/option_table.h"
#include "serving/rest/json_body.h"

namespace gradmill::rest {
namespace {

using nlohmann::ordered_json;

bool takes_options(const wire::StructDescription& request) {
  return request.name == "TrainDataRequest" || request.name == "DescribeDataRequest";
}

bool takes_option(const wire::StructDescription& request, const pipeline::Option& option) {
  return request.name == "TrainDataRequest" || option.group == pipeline::kColumnOptions ||
         option.group == pipeline::kFileOptions;
}

/// Converts a value to the text that parse_training_options() validates.
std::string option_text(const pipeline::Option& option, const ordered_json& value) {
  const auto scalar = [&](const ordered_json& element) {
    if (!element.is_string() && !element.is_number() &&
        (!element.is_boolean() || option.type != OptionType::kFlag)) {
      throw invalid_option(option.name,
                           std::string("unexpected ") + element.type_name() +
                               "; see /docs for the type of this field");
    }
    return element.is_string() ? element.get<std::string>() : element.dump();
  };
  const bool is_list =
      option.type == OptionType::kTextList || option.type == OptionType::kIntegerList;
  if ((is_list && value.is_array()) || (option.type == OptionType::kMapping && value.is_object())) {
    std::vector<std::string> elements;
    for (const auto& [key, element] : value.items()) {
      elements.push_back((is_list ? "" : key + '=') + scalar(element));
    }
    return join_list(elements);
  }
  return scalar(value) + (option.type == OptionType::kDuration && value.is_number() ? "s" : "");
}

ordered_json range_schema(const NumberRange& range) {
  ordered_json schema = {{"type", range.whole ? "integer" : "number"}};
  schema[range.without_least ? "exclusiveMinimum" : "minimum"] = range.least;
  if (std::isfinite(range.most)) {
    schema[range.without_most ? "exclusiveMaximum" : "maximum"] = range.most;
  }
  return schema;
}

ordered_json option_schema(const pipeline::Option& option) {
  const auto string_or = [](const char* type) { return ordered_json::array({type, "string"}); };
  const std::vector<std::string> choices(option.choices.begin(), option.choices.end());
  switch (option.type) {
    case OptionType::kFlag:
      return {{"type", "boolean"}};
    case OptionType::kInteger:
    case OptionType::kNumber:
      return range_schema(option.range);
    case OptionType::kDuration:
      return {{"type", string_or("number")}};
    case OptionType::kChoice:
      return {{"type", "string"}, {"enum", choices}};
    case OptionType::kTextList:
      return {{"type", "array"}, {"items", {{"type", "string"}}}};
    case OptionType::kIntegerList:
      return {{"type", "array"}, {"items", range_schema(option.range)}};
    case OptionType::kMapping:
      return {{"type", choices.empty() ? ordered_json("object") : string_or("object")},
              {"additionalProperties", {{"type", string_or("number")}}},
              {"examples", choices}};
    case OptionType::kText:
      break;
  }
  return {{"type", "string"}};
}

}  // namespace

void gather_option_fields(const wire::StructDescription& request, ordered_json& fields) {
  if (!takes_options(request)) {
    return;
  }
  if (fields.contains("options")) {
    throw invalid_input("'options' is unknown; give each option as a field of the request");
  }
  for (const pipeline::Option& option : pipeline::option_table()) {
    if (!takes_option(request, option) || !fields.contains(option.name)) {
      continue;
    }
    if (const ordered_json value = fields[option.name]; !value.is_null()) {
      // As in the other fields, an empty text selects the default. An empty list is a value.
      if (std::string text = option_text(option, value);
          !text.empty() || option.type == OptionType::kTextList) {
        fields["options"][option.name] = std::move(text);
      }
    }
    fields.erase(option.name);
  }
}

void expand_option_schemas(const wire::StructDescription& request, ordered_json& properties) {
  if (!takes_options(request)) {
    return;
  }
  properties.erase("options");
  for (const pipeline::Option& option : pipeline::option_table()) {
    if (takes_option(request, option)) {
      ordered_json& schema = properties[option.name] = option_schema(option);
      schema["description"] = option.description();
      // The web UI builds its form from these extensions.
      schema["x-group"] = option.group;
      schema["x-common"] = option.is_common;
      schema["x-cnn"] = option.is_for_cnns;
      schema["x-scopes"] = ordered_json::array();
      for (const pipeline::OptionScope* const scope : option.scopes) {
        schema["x-scopes"].push_back(scope->description);
      }
    }
  }
}

std::string field_spelling(const std::string& option, const std::optional<std::string>& value) {
  const std::string field = option == "validation" ? "validation_id" : option;
  return value ? json_line(field) + ": " + json_line(*value) : '\'' + field + '\'';
}

}  // namespace gradmill::rest
