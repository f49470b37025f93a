#include "serving/rest/openapi.h"

#include <set>

#include "base/json_text.h"
#include "serving/rest/embedded.h"
#include "serving/rest/option_fields.h"

namespace gradmill::rest {
namespace {

using Json = nlohmann::ordered_json;
using Kind = wire::TypeDescription::Kind;

const std::map<int, const char*>& meanings() {
  static const std::map<int, const char*> all = {
      {400, "The request is invalid. Retrying it will not help."},
      {401, "Authentication is required: sign in or send an API token."},
      {403, "The caller lacks the required role, or the request is cross-site."},
      {404, "The resource was not found."},
      {413, "The request body or the response is too large."},
      {415, "The Content-Type is not supported."},
      {429, "Too many failed sign-in attempts. See the Retry-After header."},
      {503, "The service is temporarily unavailable. See the Retry-After header."}};
  return all;
}

Json reference_to(std::string_view schema) {
  return {{"$ref", "#/components/schemas/" + std::string(schema)}};
}

/// Returns the JSON schema of a type. `of_struct` supplies the schemas of structs.
Json schema_of(const wire::TypeDescription& type,
               const std::function<Json(const wire::StructDescription&)>& of_struct) {
  Json schema = {{"type", "string"}};
  switch (type.kind) {
    case Kind::kBool:
      return {{"type", "boolean"}};
    case Kind::kInteger:
      return {{"type", "integer"}, {"format", type.bits == 64 ? "int64" : "int32"}};
    case Kind::kDouble:
      return {{"type", "number"}};
    case Kind::kStruct:
      return of_struct(*type.structure);
    case Kind::kList:
      return {{"type", "array"}, {"items", schema_of(*type.element, of_struct)}};
    case Kind::kMap:
      return {{"type", "object"}, {"additionalProperties", schema_of(*type.element, of_struct)}};
    case Kind::kBytes:
      schema["contentEncoding"] = "base16";
      break;
    case Kind::kJson:
      return {{"type", "object"}, {"additionalProperties", true}};
    case Kind::kTime:
      schema["format"] = "date-time";
      break;
    case Kind::kEnum:
      for (const auto& [value, word] : *type.words) {
        schema["enum"].push_back(word);
      }
      break;
    case Kind::kText:
      break;
  }
  return schema;
}

Json described(Json schema, const std::string& comment) {
  if (!comment.empty()) {
    schema["description"] = comment;
  }
  return schema;
}

/// In a request, all fields are optional and unknown fields are rejected.
Json request_schema(const wire::StructDescription& structure) {
  Json schema = {
      {"type", "object"}, {"additionalProperties", false}, {"properties", Json::object()}};
  for (const wire::FieldDescription& field : structure.fields) {
    schema["properties"][field.name] =
        described(schema_of(field.type, request_schema), field.comment);
  }
  expand_option_schemas(structure, schema["properties"]);
  return described(schema, structure.comment);
}

/// Adds a response struct to `schemas` and returns a reference. Unset fields are present as null.
Json response_schema(const wire::StructDescription& structure, Json& schemas) {
  if (!schemas.contains(structure.name)) {
    Json schema = {{"type", "object"}, {"properties", Json::object()}};
    for (const wire::FieldDescription& field : structure.fields) {
      Json value =
          schema_of(field.type, [&](const auto& inner) { return response_schema(inner, schemas); });
      if (field.is_optional || field.type.kind == Kind::kTime || field.type.kind == Kind::kEnum) {
        value = {{"anyOf", Json::array({value, {{"type", "null"}}})}};
      }
      schema["properties"][field.name] = described(value, field.comment);
      schema["required"].push_back(field.name);
    }
    schemas[structure.name] = described(schema, structure.comment);
  }
  return reference_to(structure.name);
}

Json content_of(const std::vector<Content>& contents) {
  Json all = Json::object();
  for (const Content& content : contents) {
    all[std::string(content.type)]["schema"] =
        content.schema.empty() ? Json{{"type", "string"}} : reference_to(content.schema);
  }
  return all;
}

/// Each field goes to the path, the query or the body.
void add_request(Json& operation, const Operation& route) {
  Json body = request_schema(*route.request);
  const bool has_body = !has_query(route.method) && route.takes.empty();
  for (const wire::FieldDescription& field : route.request->fields) {
    if (!body["properties"].contains(field.name)) {
      continue;  // The training options have replaced it.
    }
    Json& schema = body["properties"][field.name];
    if (const Json& value = route.defaults.at(field.name);
        value.is_number() ? value != 0 : value.is_string() && !value.get<std::string>().empty()) {
      schema["default"] = value;
    }
    const bool is_in_path = route.path.find('{' + field.name + '}') != std::string_view::npos;
    if (is_in_path || !has_body) {
      operation["parameters"].push_back(described({{"name", field.name},
                                                   {"in", is_in_path ? "path" : "query"},
                                                   {"required", is_in_path},
                                                   {"schema", schema}},
                                                  field.comment));
      body["properties"].erase(field.name);
    }
  }
  if (!route.needs.empty()) {
    body["required"] = route.needs;
    operation["requestBody"]["required"] = true;
  }
  if (has_body) {
    operation["requestBody"]["content"][std::string(kJson)]["schema"] = body;
  } else if (!route.takes.empty()) {
    operation["requestBody"] = {{"required", true}, {"content", content_of(route.takes)}};
  }
}

std::set<int> failures_of(const Operation& route) {
  std::set<int> all(route.failures.begin(), route.failures.end());
  all.insert({400, 403});
  if (!route.role.empty()) {
    all.insert(401);
  }
  if (route.path.contains('{') && route.method != "PUT") {
    all.insert(404);
  }
  if (!has_query(route.method)) {
    all.insert({413, 415});
  }
  return all;
}

Json operation_of(const Operation& route, Json& schemas) {
  Json operation = {{"operationId", route.name},
                    {"summary", route.summary},
                    {"tags", Json::array({route.group})}};
  add_request(operation, route);
  if (route.role.empty()) {
    operation["security"] = Json::array();
  } else {
    operation["x-role"] = route.role;
  }
  if (route.takes_password) {
    operation["security"][0]["password"] = Json::array();
  }
  Json& responses = operation["responses"];
  responses["200"] = {{"description", "Success."}, {"content", content_of(route.gives)}};
  if (route.response != nullptr) {
    responses["200"]["content"][std::string(kJson)]["schema"] =
        response_schema(*route.response, schemas);
  }
  const Json problem =
      content_of({is_open_inference(route.path) ? Content{kJson, "InferenceError"}
                                                : Content{kProblemJson, "Problem"}});
  for (const int status : failures_of(route)) {
    responses[std::to_string(status)] = {{"description", meanings().at(status)},
                                         {"content", problem}};
  }
  if (route.name.starts_with("getHealth") && responses.contains("503") && !route.gives.empty()) {
    responses["503"]["content"] =
        content_of(route.gives);  // A failed health check has the same body.
  }
  responses["default"] = {
      {"description",
       "503 with Retry-After for a temporary failure, or 500 for an internal error."},
      {"content", problem}};
  return operation;
}

}  // namespace

Json openapi_of(const Operations& routes) {
  Json document = parse_ordered_json(embedded_file("schemas.json"));
  document["info"]["version"] = GRADMILL_VERSION;
  Json schemas = document["components"]["schemas"];
  response_schema(wire::describe<wire::Problem>(), schemas);
  for (const Operation& route : routes) {
    if (!route.group.empty()) {
      Json operation = operation_of(route, schemas);
      if (const std::string name(route.name); document["components"]["examples"].contains(name)) {
        operation["requestBody"]["content"][std::string(kJson)]["examples"][name]["$ref"] =
            "#/components/examples/" + name;
      }
      document["paths"][std::string(route.path)][http::lower_case(route.method)] = operation;
    }
  }
  document["components"]["schemas"] = schemas;
  return document;
}

}  // namespace gradmill::rest
