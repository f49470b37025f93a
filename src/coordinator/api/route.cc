#include "coordinator/api/route.h"

#include <condition_variable>
#include <future>
#include <mutex>

#include "base/check.h"
#include "base/digest.h"
#include "base/plain_text.h"
#include "serving/rest/json_body.h"
#include "serving/rest/option_fields.h"

namespace gradmill::coordinator::web {

Right right_of(const rest::Operation& operation) {
  const CallRule* const rule = rule_of(operation.name.substr(0, operation.name.find('.')));
  GRADMILL_CHECK(rule != nullptr);
  return rule->right;
}

std::stop_token Call::abandoned() const {
  if (hang_up_watcher == nullptr) {
    // One source tells both the handler and the watcher to end.
    std::promise<std::stop_source> source;
    hang_up_watcher = std::make_shared<std::jthread>(
        [&client = exchange, own = source.get_future()](const std::stop_token& ended) mutable {
          std::mutex mutex;
          std::unique_lock lock(mutex);
          std::condition_variable_any timer;
          // The first pause serves a client of a short request that only closed its sending side.
          do {
            timer.wait_for(lock, ended, std::chrono::milliseconds(250), [] { return false; });
          } while (!ended.stop_requested() && !client.has_hung_up());
          own.get().request_stop();
        });
    source.set_value(hang_up_watcher->get_stop_source());
  }
  return hang_up_watcher->get_stop_token();
}

void Call::serve(const std::function<void(Service&)>& call) const {
  wire::untranslate("", [&] {
    call(*make_coordinator_service(backend, backend.waits, {principal.user, principal.user_id}));
  });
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
      right_of(*route));
}

void Call::check_needs(const nlohmann::ordered_json& fields) const {
  for (const std::string_view field : route->needs) {
    if (!fields.contains(field)) {
      throw invalid_input("'" + std::string(field) + "' is missing");
    }
  }
}

nlohmann::ordered_json fields_of(Call& call, const wire::StructDescription& structure) {
  // Lookups in an ordered object take linear time, so the body must be small.
  const std::uint64_t bytes_max =
      role_with(right_of(*call.route)) < Role::OPERATOR ? 8 << 10 : 64 << 10;
  const http::Request& request = call.request();
  rest::check_parameter_place(request);
  nlohmann::ordered_json fields = rest::fields_in_url(call, structure);
  if (!request.has_body) {
    return fields;
  }
  if (request.media_type() != kJson) {
    throw wrong_type(request, kJson);
  }
  const nlohmann::json body = rest::parse_object(call.read_change(bytes_max));
  for (const auto& [name, value] : body.items()) {
    if (fields.contains(name)) {
      throw invalid_input(quoted_value(name, 100) + " is already given in the path");
    }
    fields[name] = value;
  }
  rest::gather_option_fields(structure, fields);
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

http::Fields::value_type attachment_header(std::string_view name) {
  return {"Content-Disposition", "attachment; filename*=UTF-8''" + http::percent_encode(name)};
}

std::size_t limit_of(std::int32_t limit) {
  if (limit < 1 || limit > 1000) {
    throw invalid_input("'limit' must be from 1 to 1000");
  }
  return static_cast<std::size_t>(limit);
}

}  // namespace gradmill::coordinator::web
