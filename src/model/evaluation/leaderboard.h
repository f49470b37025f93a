// Ranks the candidates of a training job.
#pragma once

#include <optional>
#include <span>
#include <string>

#include <nlohmann/json_fwd.hpp>

#include "model/evaluation/measurement.h"
#include "model/formats/model_file.h"
#include "protocol/leaderboard_codec.h"

namespace gradmill::evaluation {

/// The metadata key of a model's encoded leaderboard.
inline constexpr const char* kLeaderboardKey = "leaderboard";

/// Formats a value of Learner::summary(), such as 128,64. If `digits` is set, floating-point
/// numbers are rounded to that many significant digits.
[[nodiscard]] std::string setting_text(const nlohmann::ordered_json& setting,
                                       std::optional<int> digits = std::nullopt);

/// Returns Leaderboard::validation for a job.
[[nodiscard]] std::string validation_method(const JobSpecification& specification);

/// Scores the `candidates` of an ensemble, or lists a single network. `measured` and its `metrics`
/// belong to the whole model. Only the job knows the kept epochs and the times, so they stay unset.
[[nodiscard]] Leaderboard make_leaderboard(const JobSpecification& specification,
                                           std::span<const Blob> results,
                                           std::vector<ml::CandidateResult> candidates,
                                           const Measurement& measured,
                                           const Metrics& metrics);

/// Lists the `candidates` of an unfinished ensemble by the losses that its selection has computed
/// anyway. The result has neither a score of its own nor hyperparameters.
[[nodiscard]] Leaderboard provisional_leaderboard(const EnsemblePlan& plan,
                                                  std::span<const ml::CandidateResult> candidates);

/// Returns the leaderboard in a model's metadata, which is empty if it is absent or malformed.
[[nodiscard]] Leaderboard stored_leaderboard(const formats::ModelFile& model);

}  // namespace gradmill::evaluation
