#include "base/diagnostic.h"

#include <algorithm>

#include "base/json_text.h"
#include "base/plain_text.h"

namespace gradmill {

std::string command_line_spelling(const std::string& option,
                                  const std::optional<std::string>& value) {
  std::string text = "--" + option;
  std::ranges::replace(text, '_', '-');
  return value ? text + ' ' + (value->empty() ? "''" : as_argument(*value)) : text;
}

std::string Diagnostic::text(const OptionSpelling& spell) const {
  std::string line = option.empty() ? message : spell(option, std::nullopt) + ": " + message;
  if (const std::size_t slot = remedy.advice.find("{}");
      !remedy.option.empty() && slot != std::string::npos) {
    line += "; " + std::string(remedy.advice).replace(slot, 2, spell(remedy.option, remedy.value));
  }
  return line;
}

std::string Diagnostic::text() const { return text(command_line_spelling); }

std::string encode_diagnostic(const Diagnostic& diagnostic) {
  constexpr std::size_t kMemberBytesMax = 2'000;  // Stored diagnostics must fit in RPC responses.
  nlohmann::json object;
  const auto put = [&](const char* key, std::string_view text) {
    object[key] = plain_line(text.substr(0, kMemberBytesMax));
  };
  put("code", diagnostic.code);
  put("option", diagnostic.option);
  put("column", diagnostic.column);
  put("message", diagnostic.message);
  if (const Remedy& remedy = diagnostic.remedy; !remedy.option.empty()) {
    put("remedy_option", remedy.option);
    put("remedy_advice", remedy.advice);
    if (remedy.value) {
      put("remedy_value", *remedy.value);
    }
  }
  return object.dump();
}

Diagnostic decode_diagnostic(std::string_view text) {
  const nlohmann::json object = parse_json(text, OnMalformed::kDiscard);
  const auto get = [&](const char* key) -> std::optional<std::string> {
    const auto member = object.find(key);
    if (member == object.end() || !member->is_string()) {
      return std::nullopt;
    }
    return member->get<std::string>();
  };
  return {.code = get("code").value_or(""),
          .option = get("option").value_or(""),
          .column = get("column").value_or(""),
          .message = get("message").value_or(std::string(text)),
          .remedy = {get("remedy_option").value_or(""),
                     get("remedy_value"),
                     get("remedy_advice").value_or(Remedy().advice)}};
}

}  // namespace gradmill
