// Extracts the trained networks from a job's weights.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "ml/ensemble/portfolio.h"
#include "ml/member.h"
#include "protocol/job_specification.h"

namespace gradmill::evaluation {

struct TrainedNetwork {
  std::vector<ml::WeightedMember> members;        ///< Empty if the job has not kept a network yet.
  std::vector<ml::CandidateResult> candidates{};  ///< Empty unless the job records its fits.
  ml::HeldOut out_of_fold{};                      ///< Empty unless the job records its fits.
};

/// Returns the networks that a job has trained by the end of `round`, given that round's `weights`.
/// Throws Error(kFailed) or Error(kInvalidInput) if the weights cannot belong to the job.
[[nodiscard]] TrainedNetwork trained_network(const TrainingPlan& plan,
                                             std::uint32_t round,
                                             std::string_view weights);

/// Returns a network without parameters that has each of the plan's candidates once per fold.
[[nodiscard]] TrainedNetwork untrained_network(const TrainingPlan& plan);

}  // namespace gradmill::evaluation
