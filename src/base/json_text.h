// Parses JSON text.
//
// Use these functions instead of nlohmann::json::parse(). That template adds seconds to every
// translation unit that calls it, so only json_text.cc does; the layering test checks this.
#pragma once

#include <string_view>

#include <nlohmann/json.hpp>

namespace gradmill {

/// What a parser does with malformed text.
enum class OnMalformed {
  kThrow,    ///< Throws nlohmann::json::exception.
  kDiscard,  ///< Returns a value for which is_discarded() is true.
};

/// Parses `text`. Calls `filter`, if given, for each element, as nlohmann::json::parse() does.
/// Thread-safe.
[[nodiscard]] nlohmann::json parse_json(std::string_view text,
                                        OnMalformed malformed = OnMalformed::kThrow,
                                        const nlohmann::json::parser_callback_t& filter = nullptr);

/// Parses `text`, and keeps the members of objects in their order. Thread-safe.
[[nodiscard]] nlohmann::ordered_json parse_ordered_json(
    std::string_view text, OnMalformed malformed = OnMalformed::kThrow);

/// Reports the elements of `text` to `events` without building a document. Returns false if the
/// text is malformed or `events` stops the parser.
bool parse_json_events(std::string_view text, nlohmann::json::json_sax_t& events);

}  // namespace gradmill
