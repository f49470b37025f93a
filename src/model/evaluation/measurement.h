// Evaluates the model of a training job on its held-out rows.
#pragma once

#include <stop_token>

#include "base/blob_loader.h"
#include "ml/decision.h"
#include "ml/metrics/scores.h"
#include "model/evaluation/trained_members.h"
#include "protocol/validation_result.h"

namespace gradmill::evaluation {

struct Measurement {
  ml::Scores scores;
  std::uint64_t rows_left_out = 0;  ///< Regression rows whose target or prediction overflowed.
  ml::HeldOut sample{};             ///< Evenly spaced rows; of a classifier only if it is tuned.
  ml::Decision decision{};          ///< Made the predictions that were scored.
  std::optional<ml::Scores> unrepeated{};  ///< Of TableOrigin::unrepeated_rows, if there are any.
};

/// Returns the decision of a job's model. It is tuned, if the plan asks for that, on an ensemble's
/// out-of-fold predictions or on a single network's validation rows. Throws like measure().
[[nodiscard]] ml::Decision trained_decision(const JobSpecification& specification,
                                            const TrainedMembers& trained,
                                            const BlobLoader& load,
                                            const std::stop_token& stop = {});

/// Scores `trained` on the job's validation shards or, if it has none, by its out-of-fold
/// predictions. Errors of `load` propagate, and
/// `stop` causes Error(kCancelled) within milliseconds.
[[nodiscard]] Measurement measure(const JobSpecification& specification,
                                  const TrainedMembers& trained,
                                  const BlobLoader& load,
                                  const std::stop_token& stop = {});

/// Like measure(), for the `results` of trained_members(). Returns only what ranks a round.
[[nodiscard]] ValidationResult validate(const JobSpecification& specification,
                                        std::span<const Blob> results,
                                        const BlobLoader& load,
                                        const std::stop_token& stop);

/// Picks the validation error and the job's metric from `metrics`, and ranks an ensemble's
/// `candidates`.
[[nodiscard]] ValidationResult validation_result(
    const JobSpecification& specification,
    const Metrics& metrics,
    double seconds,
    std::uint64_t rows_left_out,
    std::span<const ml::CandidateResult> candidates = {});

}  // namespace gradmill::evaluation
