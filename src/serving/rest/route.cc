#include "serving/rest/route.h"

#include "base/error.h"
#include "base/number.h"
#include "base/plain_text.h"
#include "serving/rest/json_body.h"

namespace gradmill::rest {
namespace {

/// Converts a parameter to its field's type. An invalid value stays a string and is reported later.
nlohmann::ordered_json value_in(const std::string& text, const wire::FieldDescription* field) {
  using Kind = wire::TypeDescription::Kind;
  const Kind kind = field == nullptr ? Kind::kText : field->type.kind;
  if (const auto number = parse_integer<std::int64_t>(text); number && kind == Kind::kInteger) {
    return *number;
  }
  if (const auto number = parse_real<double>(text); number && kind == Kind::kDouble) {
    return *number;
  }
  if (kind == Kind::kBool && (text.empty() || text == "true" || text == "1" || text == "false")) {
    return text != "false";
  }
  return text;
}

}  // namespace

Operation::Operation(std::string_view line, std::string_view id, std::string_view purpose)
    : method(line.substr(0, line.find(' '))),
      path(line.substr(method.size() + 1)),
      name(id),
      summary(purpose),
      changes(method != "GET") {}

nlohmann::ordered_json fields_in_url(const Call& call, const wire::StructDescription& structure) {
  auto fields = nlohmann::ordered_json::object();
  for (const http::Fields& some : {call.path_values, call.request().parameters()}) {
    for (const auto& [name, text] : some) {
      if (fields.contains(name)) {
        throw invalid_input(quoted_value(name, 100) + " is given twice");
      }
      fields[name] = value_in(text, structure.find(std::string_view(name)));
    }
  }
  return fields;
}

http::Response json_response(const nlohmann::ordered_json& json) {
  return {.type = kJson, .body = json_line(json) + '\n'};
}

http::HttpError wrong_type(const http::Request& request, std::string_view wanted) {
  return {415,
          "unsupported Content-Type " + quoted_value(request.media_type(), 100) + "; expected " +
              std::string(wanted)};
}

void check_parameter_place(const http::Request& request) {
  if (has_query(request.method) ? request.has_body : !request.query.empty()) {
    throw invalid_input(request.method + " expects its parameters " +
                        (has_query(request.method) ? "in the query string and accepts no body"
                                                   : "in a JSON body and accepts no query string"));
  }
}

}  // namespace gradmill::rest
