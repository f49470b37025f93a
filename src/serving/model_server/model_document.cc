#include "serving/model_server/model_document.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "base/number.h"
#include "serving/rest/inference/routes.h"
#include "serving/rest/openapi.h"

namespace gradmill::model_server {
namespace {

using Json = nlohmann::ordered_json;

constexpr std::string_view kSchemaPrefix = "#/components/schemas/";

Json schema_called(const char* name) { return {{"$ref", std::string(kSchemaPrefix) + name}}; }

Json array_of(const Json& items) { return {{"type", "array"}, {"minItems", 1}, {"items", items}}; }

/// Returns an example value for each column, in order. Tensors take dates as timestamps.
std::vector<Json> example_cells(const rest::TableModel& model,
                                const wire::ModelColumns& about,
                                bool for_tensors) {
  const std::vector<table::EncodedColumn>& encoded = model.signature->encoder.columns();
  std::vector<Json> cells;
  for (const wire::ModelColumn& column : about.columns) {
    if (column.type == "number" || (column.type == "date" && for_tensors)) {
      const auto& input = std::get<table::NumericInput>(encoded[cells.size()].input);
      const double value = column.type == "date"
                               ? std::floor(input.median.value_or(0) / 86'400) * 86'400
                               : parse_real<double>(column.typical).value_or(0);
      const bool is_whole = std::abs(value) < 1e15 && value == std::round(value);
      cells.push_back(is_whole ? Json(std::llround(value)) : Json(value));
    } else {
      cells.emplace_back(column.type == "image"  ? kExampleImage
                         : column.type == "text" ? kExampleText
                                                 : column.typical);
    }
  }
  return cells;
}

Json example_tensors(const rest::TableModel& model, const std::vector<Json>& cells) {
  Json tensors = Json::array();
  auto next = cells.begin();
  for (const wire::TensorMetadata& input : rest::input_tensors(model)) {
    Json tensor = wire::to_json(input);
    const std::int64_t width = input.shape.size() > 1 ? input.shape[1] : 1;
    tensor["shape"][0] = 1;
    tensor["data"] = std::vector<Json>(next, next + width);
    next += width;
    tensors.push_back(std::move(tensor));
  }
  return {{"inputs", tensors}};
}

Json column_schema(const wire::ModelColumn& column) {
  Json schema = {{"type", Json::array({column.type == "number" ? "number" : "string", "null"})}};
  if (!column.range.empty()) {
    schema["description"] = fmt::format(
        "From {:.6g} to {:.6g} in training.", column.range.front(), column.range.back());
  } else if (column.type == "category") {  // Not an enum, because other values are accepted.
    schema["description"] = "A category. Only the frequent ones are listed.";
    if (!column.values.empty()) {
      schema["examples"] = column.values;
    }
  } else if (column.type == "date") {
    schema["description"] = "A date such as " + column.typical + '.';
  } else if (column.type == "image") {
    schema["description"] = "An image file in base64.";
    schema["contentEncoding"] = "base64";
  }
  return schema;
}

/// Gives the parameters that name the model, and every JSON body, an example.
void add_examples(Json& paths,
                  const rest::TableModel& model,
                  const wire::ModelColumns& about,
                  const Json& record) {
  const Json bodies = {
      {"Records", Json::array({record})},
      {"PredictionRequest", {{"model", about.model}, {"rows", Json::array({record})}}},
      {"InferenceRequest",
       example_tensors(model, example_cells(model, about, /*for_tensors=*/true))}};
  const Json::json_pointer json_body("/requestBody/content/application~1json");
  for (Json& methods : paths) {
    Json& operation = methods.front();
    if (operation.contains(json_body)) {
      Json& body = operation[json_body];
      const std::string schema = body["schema"]["$ref"];
      body["example"] = bodies.at(schema.substr(kSchemaPrefix.size()));
    }
    if (!operation.contains("parameters")) {
      continue;
    }
    for (Json& parameter : operation["parameters"]) {
      if (parameter["in"] == "path") {
        parameter["example"] =
            parameter["name"] == "model" ? about.model : std::to_string(about.version);
      }
    }
  }
}

void add_model(Json& document, const rest::TableModel& model) {
  const wire::ModelColumns about = rest::columns_of(model);
  const std::vector<Json> cells = example_cells(model, about, /*for_tensors=*/false);
  // Appending to these vectors avoids the linear search of an ordered object.
  Json::object_t record;
  Json::object_t properties;
  Json& schema = document["components"]["schemas"]["Record"];
  for (std::size_t n = 0; n < cells.size(); ++n) {
    record.emplace_back(about.columns[n].name, cells[n]);
    properties.emplace_back(about.columns[n].name, column_schema(about.columns[n]));
    schema["required"].push_back(about.columns[n].name);
  }
  schema["properties"] = std::move(properties);
  if (!about.labels.empty()) {
    document["components"]["schemas"]["Prediction"]["properties"]["label"]["enum"] = about.labels;
  }
  document["info"] = {{"title", about.model},
                      {"description", "Predictions of this model, served by gradmill."},
                      {"version", std::to_string(about.version)}};
  add_examples(document["paths"], model, about, record);
}

/// Copies the schemas that `value` refers to, directly or not, from `all` to `used`.
void collect_schemas(const Json& value, const Json& all, Json& used) {
  if (value.is_primitive()) {
    return;
  }
  if (const auto reference = value.find("$ref"); reference != value.end()) {
    const std::string name = reference->get<std::string>().substr(kSchemaPrefix.size());
    if (used.emplace(name, Json(all.at(name))).second) {
      collect_schemas(all.at(name), all, used);
    }
  }
  for (const Json& part : value) {
    collect_schemas(part, all, used);
  }
}

}  // namespace

Json model_document(const rest::Operations& operations, const rest::TableModel* model) {
  Json document = rest::openapi_of(operations);
  document["paths"]["/api/v1/predictions"]["post"]["requestBody"]["content"]["application/json"]
      .erase("examples");
  Json all = document["components"]["schemas"];
  const Json record = schema_called("Record");
  const Json rows = {{"type", "object"},
                     {"required", Json::array({"rows"})},
                     {"properties", {{"rows", array_of(record)}}}};
  all["Record"] = {
      {"type", "object"},
      {"description", "One row. Use null for a missing value. Other fields are ignored."}};
  all["Records"] = {{"anyOf", Json::array({array_of(record), record, rows})}};
  all["PredictionRequest"]["properties"]["rows"]["items"]["anyOf"][0] = record;
  Json used = Json::object();
  collect_schemas(document["paths"], all, used);
  document["components"] = {{"schemas", used}};
  if (std::ranges::all_of(operations,
                          [](const rest::Operation& each) { return each.role.empty(); })) {
    document.erase("security");
  } else {
    document["components"]["securitySchemes"]["token"] = {{"type", "http"}, {"scheme", "bearer"}};
  }
  if (model == nullptr) {
    document["info"]["description"] =
        "To see the model's columns and examples, enter the token on the [home page](/), or send "
        "it with the request for this document.";
  } else {
    add_model(document, *model);
  }
  return document;
}

}  // namespace gradmill::model_server
