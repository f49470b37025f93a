// Convolutional networks as a Learner.
#pragma once

#include "ml/ensemble/learner.h"
#include "ml/learners/cnn/cnn_config.h"

namespace gradmill::ml {

/// Returns the learner "cnn". It has one fold, and its rows are images (ml/vision/image_shard.h),
/// which it reads in place. Its member is the network's last layer, and its trained_backbone() the
/// rest. Its fits need FitControl::open_trainer, and are bit-identical only on one CPU type and
/// runtime. Throws Error(kInvalidInput) for an invalid `config`.
[[nodiscard]] LearnerPtr make_cnn_learner(const CnnConfig& config);

/// Lets jobs train convolutional networks, whose members are MLPs. Thread-safe and idempotent.
void register_cnn_learner();

}  // namespace gradmill::ml
