#include "coordinator/store/identity.h"

#include <array>
#include <utility>

#include <nlohmann/json.hpp>

#include "coordinator/store/files/sealed_file.h"
#include "coordinator/store/json/exact_values.h"

namespace gradmill::coordinator {

using nlohmann::json;

FileContent identity_file(std::uint64_t commit, const Identity& identity) {
  FileContent content;
  const std::array sections = {content.keep(text_of(identity))};
  return seal(FileKind::kIdentity, commit, sections, std::move(content));
}

std::string text_of(const Identity& identity) {
  return json{{"format", identity.format},
              {"coordinator", identity.coordinator},
              {"epoch", identity.epoch},
              {"kernel", identity.kernel},
              {"folder", identity.folder},
              {"keep_jobs", identity.keep_jobs}}
      .dump(-1, ' ', true, json::error_handler_t::replace);
}

Identity identity_of(std::string_view text) {
  try {
    const json object = json::parse(text);
    if (!object.is_object()) {
      throw Damage("expected an object");
    }
    const auto get = [&](const char* key, auto& value) {
      if (const auto found = object.find(key); found != object.end()) {
        get_exactly(*found, value);
      }
    };
    Identity identity;
    get("format", identity.format);
    get("coordinator", identity.coordinator);
    get("epoch", identity.epoch);
    get("kernel", identity.kernel);
    get("folder", identity.folder);
    get("keep_jobs", identity.keep_jobs);
    return identity;
  } catch (const json::exception& error) {
    throw Damage(error.what());
  }
}

}  // namespace gradmill::coordinator
