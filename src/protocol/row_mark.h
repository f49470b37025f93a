// What the rows of a prediction job have in the place of a class.
#pragma once

#include <cstddef>
#include <cstdint>

namespace gradmill {

enum class RowMark : std::uint8_t {
  kUnknownLabel,       ///< The row counts as wrong.
  kNoLabel,            ///< It counts neither as right nor as wrong.
  kIncomplete,         ///< It lacks a feature, gets no prediction, and counts as wrong.
  kIncompleteNoLabel,  ///< Both of these.
  kEnd,
};

/// The label that stands for the mark in a shard: they follow the classes of the model.
[[nodiscard]] constexpr std::size_t label_of(RowMark mark, std::size_t classes) {
  return classes + static_cast<std::size_t>(mark);
}

}  // namespace gradmill
