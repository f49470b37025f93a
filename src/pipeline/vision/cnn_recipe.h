// The defaults for fine-tuning and for the small CNN. All functions throw Error(kInvalidInput).
#pragma once

#include <span>
#include <string>

#include "ml/learners/cnn/cnn_config.h"
#include "model/formats/model_file.h"
#include "pipeline/options/training_options.h"

namespace gradmill::pipeline {

/// Returns the hyperparameters that do not depend on the images. `backbone` is the model to
/// fine-tune, or null for the small CNN.
[[nodiscard]] ml::CnnConfig cnn_config(const TrainingOptions& options,
                                       const formats::ModelFile* backbone);

/// Returns the number of shards for `rows` training images and `bytes` of pixels. It does not
/// depend on the cluster, so neither does the model.
[[nodiscard]] std::size_t image_shard_count(const TrainingOptions& options,
                                            std::size_t rows,
                                            std::uint64_t bytes);

/// Sets the epochs and the learning rate for `rows` training images, unless the user has.
void choose_cnn_schedule(ml::CnnConfig& config,
                         const TrainingOptions& options,
                         std::size_t rows,
                         std::size_t shards);

/// Returns the error for a class that cannot be both trained and validated.
[[nodiscard]] Error class_too_small(const std::string& label);

}  // namespace gradmill::pipeline
