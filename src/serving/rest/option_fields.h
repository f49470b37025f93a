// The training options as fields of JSON requests. In the IDL, such a request has one field
// `options`; in JSON, each option is a field of its own.
#pragma once

#include <optional>
#include <string>

#include <nlohmann/json.hpp>

#include "wire/description.h"

namespace gradmill::rest {

/// Moves the options among `fields` into the field `options`, as text, if `request` takes options.
/// Throws Error(kInvalidInput) for a value of the wrong type.
void gather_option_fields(const wire::StructDescription& request, nlohmann::ordered_json& fields);

/// Replaces `options` among the `properties` of a JSON schema with the options of `request`.
void expand_option_schemas(const wire::StructDescription& request,
                           nlohmann::ordered_json& properties);

/// Spells an option as in a request; see OptionSpelling.
[[nodiscard]] std::string field_spelling(const std::string& option,
                                         const std::optional<std::string>& value);

}  // namespace gradmill::rest
