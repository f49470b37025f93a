#include "coordinator/api/route.h"

#include "base/check.h"
#include "base/digest.h"
#include "base/number.h"
#include "base/plain_text.h"
#include "coordinator/api/json_body.h"
#include "coordinator/api/option_fields.h"

namespace gradmill::coordinator::web {
namespace {

Right right_of(std::string_view id) {
  const CallRule* const rule = rule_of(id.substr(0, id.find('.')));
  GRADMILL_CHECK(rule != nullptr);
  return rule->right;
}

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

void Call::serve(const std::function<void(Service&)>& call) const {
  wire::untranslate("", [&] { call(*make_coordinator_service(backend, backend.waits)); });
}

std::string Call::read_change(std::uint64_t bytes_max) {
  std::string body = exchange.read_all(bytes_max);
  check_right();
  return body;
}

void Call::check_right() const {
  const bool is_by_password = !principal.user.empty() && principal.token_id.empty();
  Gate& gate = backend.gate;
  gate.check_right(
      is_by_password
          ? gate.sign_in(request(), principal.user, basic_credentials(request()).password)
          : gate.identify(request()),
      route->right);
}

void Call::check_needs(const nlohmann::ordered_json& fields) const {
  for (const std::string_view field : route->needs) {
    if (!fields.contains(field)) {
      throw invalid_input("'" + std::string(field) + "' is missing");
    }
  }
}

Route::Route(std::string_view line,
             std::string_view id,
             std::string_view purpose,
             std::function<http::Response(Call&)> function)
    : method(line.substr(0, line.find(' '))),
      path(line.substr(method.size() + 1)),
      segments(http::split(path, '/')),
      name(id),
      summary(purpose),
      right(right_of(id)),
      changes(method != "GET"),
      run(std::move(function)) {}

Route&& Route::taking(Content content) && {
  takes.push_back(content);
  return std::move(*this);
}

Route&& Route::returning(Content content) && {
  gives.push_back(content);
  return std::move(*this);
}

Route&& Route::failing(int status) && {
  failures.push_back(status);
  return std::move(*this);
}

Route&& Route::needing(std::string_view field) && {
  needs.push_back(field);
  return std::move(*this);
}

Route&& Route::reading() && {
  changes = false;
  return std::move(*this);
}

Route&& Route::by_password() && {
  takes_password = true;
  return std::move(*this);
}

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

nlohmann::ordered_json fields_of(Call& call, const wire::StructDescription& structure) {
  // Lookups in an ordered object take linear time, so the body must be small.
  const std::uint64_t bytes_max =
      role_with(call.route->right) < Role::OPERATOR ? 8 << 10 : 64 << 10;
  const http::Request& request = call.request();
  // A misplaced parameter must not be ignored, because it may restrict a deletion.
  if (has_query(request.method) ? request.has_body : !request.query.empty()) {
    throw invalid_input(request.method + " expects its parameters " +
                        (has_query(request.method) ? "in the query string and accepts no body"
                                                   : "in a JSON body and accepts no query string"));
  }
  nlohmann::ordered_json fields = fields_in_url(call, structure);
  if (!request.has_body) {
    return fields;
  }
  if (request.media_type() != kJson) {
    throw wrong_type(request, kJson);
  }
  const nlohmann::json body = parse_object(call.read_change(bytes_max));
  for (const auto& [name, value] : body.items()) {
    if (fields.contains(name)) {
      throw invalid_input(quoted_value(name, 100) + " is already given in the path");
    }
    fields[name] = value;
  }
  gather_option_fields(structure, fields);
  return fields;
}

nlohmann::ordered_json with_own_call_id(const Call& call, nlohmann::ordered_json fields) {
  const auto id = fields.find("call_id");
  if (id != fields.end() && id->is_string() &&
      !wire::call_from(id->get_ref<const std::string&>()).empty()) {
    nlohmann::ordered_json hashed = fields;
    hashed.erase("password");  // The stored digest would allow fast offline guessing.
    *id = sha256(json_line({call.principal.user, call.route->name, hashed})).hex();
  }
  return fields;
}

http::Response json_response(const nlohmann::ordered_json& json) {
  return {.type = kJson, .body = json_line(json) + '\n'};
}

http::BodySource stream_of(const SharedBytes& bytes) {
  return {bytes->size(), [bytes, sent = std::size_t{0}](std::size_t bytes_max) mutable {
            const std::string_view part = bytes->substr(sent, bytes_max);
            sent += part.size();
            return part;
          }};
}

http::Fields::value_type attachment_header(std::string_view name) {
  return {"Content-Disposition", "attachment; filename*=UTF-8''" + http::percent_encode(name)};
}

http::HttpError wrong_type(const http::Request& request, std::string_view wanted) {
  return {415,
          "unsupported Content-Type " + quoted_value(request.media_type(), 100) + "; expected " +
              std::string(wanted)};
}

std::size_t limit_of(std::int32_t limit) {
  if (limit < 1 || limit > 1000) {
    throw invalid_input("'limit' must be from 1 to 1000");
  }
  return static_cast<std::size_t>(limit);
}

}  // namespace gradmill::coordinator::web
