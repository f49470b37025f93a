// The two ways to fit a convolutional network. With pretrained weights, both first fit a head on
// frozen features, and keep that model unless an epoch of fine-tuning is better (LP-FT, Kumar et
// al. 2022).
#pragma once

#include <memory>

#include "ml/ensemble/fit_in_rounds.h"
#include "ml/learners/cnn/cnn_config.h"

namespace gradmill::ml {

/// Implements Learner::fit(). `start` is the safetensors file of a pretrained body, or empty.
[[nodiscard]] FitResult fit_cnn(const CnnConfig& config,
                                const BorrowedShard& images,
                                std::string_view start,
                                std::string_view checkpoint,
                                const FitControl& control);

/// Returns federated averaging (McMahan et al. 2017) of the parameters and batch-normalisation
/// statistics. Its LearnerData is a BorrowedShard.
[[nodiscard]] std::shared_ptr<const FitInRounds> cnn_in_rounds(const CnnConfig& config);

}  // namespace gradmill::ml
