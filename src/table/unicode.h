// Unicode normalisation. All functions are thread-safe.
#pragma once

#include <string>
#include <string_view>

namespace gradmill::table {

[[nodiscard]] bool is_ascii(std::string_view text);

/// Returns `text` in Normalisation Form C, in which letters that look the same have the same code
/// points. If it is not UTF-8, as a file name may be, its invalid bytes are escaped like \xe9.
[[nodiscard]] std::string normalized_text(std::string_view text);

/// Returns `text` case-folded in Normalisation Form KC, which also makes all spaces ASCII.
[[nodiscard]] std::string folded_case(std::string_view text);

}  // namespace gradmill::table
