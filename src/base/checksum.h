// Checksums that detect accidental corruption.
#pragma once

#include <cstdint>
#include <string_view>

namespace gradmill {

/// Returns the 64-bit XXH3 hash. It is not cryptographic; use a Digest to identify content.
[[nodiscard]] std::uint64_t checksum(std::string_view data);

}  // namespace gradmill
