// Turns descriptions of networks into training configurations for a table.
#pragma once

#include <array>

#include "pipeline/plan/ladder.h"
#include "pipeline/plan/recipe.h"

namespace gradmill::pipeline {

/// With fewer rows, validation is too noisy to choose among similar candidates.
inline constexpr std::size_t kRowsOfTinyTable = 500;
/// With fewer rows, batches have 64 rows instead of 128.
inline constexpr std::size_t kRowsOfSmallTable = 4000;
/// With this many rows, candidates start small and grow if validation supports it.
inline constexpr std::size_t kRowsToGrow = 5000;
/// With more rows, fits get fewer epochs and larger batches, and grow gradually.
inline constexpr std::size_t kRowsOfLargeTable = 100'000;
inline constexpr double kEmbeddingRate = 0.1;
/// The hyperparameters that NetworkRecipe::variation changes.
inline constexpr std::array kVariedOptions = {"eta", "dropout", "weight-decay"};

[[nodiscard]] inline bool is_large(const DataShape& data) { return data.rows > kRowsOfLargeTable; }

/// Returns whether validation chooses between candidates with and without crosses. Crosses can
/// mislead a model of a small table, whereas all but one candidate of a large table get them.
[[nodiscard]] inline bool compares_crosses(const DataShape& data) {
  return !is_large(data) && data.cross_inputs > data.single_inputs;
}

/// Returns the training rule of a candidate, with the user's overrides applied.
[[nodiscard]] ml::TrainingConfig make_candidate(const NetworkRecipe& recipe,
                                                const DataShape& data,
                                                const TrainingOptions& options);

/// Returns the members of each candidate of a large table, which has more folds than that.
[[nodiscard]] std::uint32_t large_table_members(const DataShape& data,
                                                const TrainingOptions& options);

/// Returns the number of fields in `layout` that have this encoding.
[[nodiscard]] std::size_t count_fields(const ml::InputLayout& layout, ml::InputEncoding encoding);
/// Changes the encoding of all fields that have the encoding `from`.
void recode_fields(ml::InputLayout& layout, ml::InputEncoding from, ml::InputEncoding to);

/// Returns whether a table has so many columns for its rows that noise would drown the signal.
[[nodiscard]] bool has_many_columns(const DataShape& data);

[[nodiscard]] bool has_only_text(const DataShape& data);
/// Returns `data` with its text columns ignored.
[[nodiscard]] inline DataShape without_text(DataShape data) {
  recode_fields(data.inputs, ml::InputEncoding::kBag, ml::InputEncoding::kIgnored);
  return data;
}
/// Returns `data` with its derived columns ignored.
[[nodiscard]] DataShape without_derived(DataShape data);
/// Returns false for images, embeddings, and text alone.
[[nodiscard]] inline bool has_table_columns(const DataShape& data) {
  return !data.inputs.empty() && !has_only_text(data);
}

}  // namespace gradmill::pipeline
