// Matches the column names of an input with those that a model was trained on.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace gradmill::table {

/// Returns a key that is equal for names that differ only in case, spacing or Unicode form, or in
/// the apostrophe that csv_field() adds.
[[nodiscard]] std::string loose_name(std::string_view name);

/// Returns `given`, with each name replaced by the name in `known` that has the same loose_name().
/// An exact match takes precedence, and a name stays as it is if either side has two candidates.
[[nodiscard]] std::vector<std::string> match_names(std::vector<std::string> given,
                                                   std::span<const std::string> known);

}  // namespace gradmill::table
