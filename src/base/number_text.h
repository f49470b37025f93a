// Lossless number formatting.
#pragma once

#include <array>
#include <charconv>
#include <concepts>
#include <string>

namespace gradmill {

/// Returns the shortest text that round-trips to the same value.
template <std::floating_point T>
[[nodiscard]] std::string number_text(T value) {
  std::array<char, 32> text{};
  return {text.data(), std::to_chars(text.data(), text.data() + text.size(), value).ptr};
}

}  // namespace gradmill
