// Reads what a model file records about its training, for reports. The file is untrusted, so
// anything that is absent or malformed is omitted.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "model/evaluation/leaderboard.h"
#include "model/evaluation/plots.h"
#include "protocol/run_info.h"

namespace gradmill::evaluation {

inline constexpr const char* kTrainingRowsKey = "training_rows";
/// The metadata that training_summary() reads.
inline constexpr std::array kTrainingSummaryKeys = {
    kTrainingRowsKey, kLeaderboardKey, kImportanceKey, "metrics", "warnings"};

/// Returns the number of rows that a model was trained on, or 0.
[[nodiscard]] std::uint64_t stored_training_rows(const formats::ModelFile& model);

/// Returns the shortened_options() of a model's recipe.
[[nodiscard]] RunOptionValues stored_options(const formats::ModelFile& model);

/// Returns the JSON of the struct TrainingSummary in thrift/web.thrift. `targets` names the
/// predicted columns.
[[nodiscard]] std::string training_summary(const formats::ModelFile& model,
                                           const std::vector<std::string>& targets);

}  // namespace gradmill::evaluation
