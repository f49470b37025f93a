// Chooses the validation folds of an ensemble that has fewer members than folds.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "pipeline/plan/planning.h"

namespace gradmill::pipeline {

/// Returns a new number for each fold, such that the first folds, which the members hold out, are
/// those that training needs least. `blocks` has the block of each of `planning.rows`.
///
/// It avoids folds with the latest periods, an unusual size or most of a class. If a single member
/// would still miss much of the table or of a class, `portfolio` gets a second member. Returns
/// nothing if the folds keep their numbers.
[[nodiscard]] std::vector<std::uint8_t> choose_held_out_folds(const Planning& planning,
                                                              std::span<const std::uint8_t> blocks,
                                                              ml::Portfolio& portfolio);

/// Applies a result of choose_held_out_folds() to an entry of ml::Shard::blocks.
[[nodiscard]] std::uint8_t renumber_fold(std::uint8_t block, std::span<const std::uint8_t> numbers);

}  // namespace gradmill::pipeline
