// Special labels for the rows of a prediction job.
#pragma once

#include <cstddef>
#include <cstdint>

namespace gradmill {

enum class RowMark : std::uint8_t {
  kUnknownLabel,       ///< The row counts as wrong.
  kNoLabel,            ///< The row is not scored.
  kIncomplete,         ///< A feature is missing: the row has no prediction and counts as wrong.
  kIncompleteNoLabel,  ///< The row has no prediction and is not scored.
  kEnd,
};

/// Returns the label that encodes a mark. Marks are numbered after the model's classes.
[[nodiscard]] constexpr std::size_t label_of(RowMark mark, std::size_t classes) {
  return classes + static_cast<std::size_t>(mark);
}

}  // namespace gradmill
