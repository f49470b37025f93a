// Spelling suggestions for unknown commands and options.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace gradmill::program {

/// Returns "did you mean 'NAME'?" for the entry of `names` that is closest to `input`, or
/// `otherwise` if no entry is close.
///
/// A name is close if `input` abbreviates it or is within a small edit distance of it. Ties go to
/// the earlier name.
[[nodiscard]] std::string suggestion_or(std::string_view input,
                                        std::span<const std::string_view> names,
                                        const std::string& otherwise);

}  // namespace gradmill::program
