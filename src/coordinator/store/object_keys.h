// The names of blobs in the object store: STORE_ID/SHA256-EPOCH-RANDOM.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <fmt/core.h>

#include "base/digest.h"
#include "base/number.h"
#include "base/random_id.h"

namespace gradmill::coordinator::storage {

inline constexpr unsigned kKeyRandomDigits = 16;

/// Returns a key that no other upload uses, even of the same blob. `digest` is in hexadecimal.
[[nodiscard]] inline std::string new_object_key(std::string_view store_id,
                                                std::string_view digest,
                                                std::uint64_t epoch) {
  return fmt::format("{}/{}-{}-{}", store_id, digest, epoch, random_id(kKeyRandomDigits));
}

/// Returns the digest in a key, or nullopt if the key does not have this form.
[[nodiscard]] inline std::optional<std::string> digest_in_key(std::string_view key) {
  const std::string_view name = key.substr(key.find('/') + 1);
  const std::size_t first = name.find('-');
  const std::size_t last = name.rfind('-');
  const bool matches = first == 2 * Digest::kBytes && last > first &&
                       name.size() == last + 1 + kKeyRandomDigits &&
                       name.find_first_not_of("0123456789abcdef-") == std::string_view::npos &&
                       parse_integer<std::uint64_t>(name.substr(first + 1, last - first - 1));
  return matches ? std::optional<std::string>(name.substr(0, first)) : std::nullopt;
}

}  // namespace gradmill::coordinator::storage
