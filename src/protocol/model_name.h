// Model names, aliases and version references.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/plain_text.h"

namespace gradmill {

/// The default alias.
inline constexpr std::string_view kChampion = "champion";

/// A parsed NAME, NAME@VERSION or NAME@ALIAS.
struct ModelReference {
  std::string model;
  std::uint32_t version = 0;  ///< If 0, `alias` selects the version.
  std::string alias;          ///< kChampion for a bare name; empty for NAME@VERSION.
};

/// Throws Error(kInvalidInput) unless the name has 1 to 255 bytes of UTF-8 without '/', '@' or
/// control characters, is not '.' or '..', and does not start with '-'.
void check_model_name(std::string_view name);

/// Throws Error(kInvalidInput) unless the alias has 1 to 64 characters of [A-Za-z0-9._-], is not a
/// number, and does not start with '-' or '.'.
void check_model_alias(std::string_view alias);

/// Throws Error(kInvalidInput) if the reference is invalid.
[[nodiscard]] ModelReference parse_model_reference(std::string_view text);

/// Formats NAME@VERSION.
[[nodiscard]] std::string version_reference(const std::string& model, std::int64_t version);

/// Quotes, truncates and escapes an untrusted name for a message.
[[nodiscard]] std::string quoted_name(std::string_view name);

}  // namespace gradmill
