// Drops whole messages from a byte stream.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace gradmill::chaos {

/// Filters one direction of a connection. A frame is a four-byte big-endian length followed by that
/// many bytes. Input arrives in chunks of any size.
class FrameFilter {
 public:
  /// Returns the bytes that pass. Calls `is_lost` once per frame, at its first byte.
  [[nodiscard]] std::string pass(std::string_view bytes, const std::function<bool()>& is_lost);

 private:
  std::size_t header_ = 0;  // The bytes of the length that have arrived.
  std::uint32_t length_ = 0;
  std::uint64_t left_ = 0;  // The remaining bytes of the payload.
  bool lost_ = false;
};

}  // namespace gradmill::chaos
