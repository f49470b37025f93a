#include "base/json_text.h"

namespace gradmill {

nlohmann::json parse_json(std::string_view text,
                          OnMalformed malformed,
                          const nlohmann::json::parser_callback_t& filter) {
  return nlohmann::json::parse(text.begin(), text.end(), filter, malformed == OnMalformed::kThrow);
}

nlohmann::ordered_json parse_ordered_json(std::string_view text, OnMalformed malformed) {
  return nlohmann::ordered_json::parse(
      text.begin(), text.end(), nullptr, malformed == OnMalformed::kThrow);
}

bool parse_json_events(std::string_view text, nlohmann::json::json_sax_t& events) {
  // Unlike json::sax_parse(), this does not compile readers of four binary formats.
  using Input = nlohmann::detail::iterator_input_adapter<const char*>;
  return nlohmann::detail::parser<nlohmann::json, Input>({text.begin(), text.end()})
      .sax_parse(&events);
}

}  // namespace gradmill
