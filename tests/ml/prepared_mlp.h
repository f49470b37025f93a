// Prepares a single network for a Predictor.
#pragma once

#include "ml/inference/predictor.h"
#include "ml/learners/mlp/mlp_member.h"

namespace gradmill::ml {

inline std::shared_ptr<const PreparedModel> prepared_mlp(const TrainingConfig& config,
                                                         const std::string& parameters) {
  const std::vector<WeightedMember> members = {{make_mlp_member(config, parameters)}};
  return std::make_shared<const PreparedModel>(problem_of(config), members);
}

}  // namespace gradmill::ml
