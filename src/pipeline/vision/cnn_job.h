// Plans jobs that train all weights of an image network.
#pragma once

#include "pipeline/plan/training_job.h"
#include "pipeline/read/image_set.h"
#include "pipeline/split/manifest.h"
#include "pipeline/split/stage_runner.h"

namespace gradmill::pipeline {

/// Throws Error(kInvalidInput) if a class has too few images to be trained and validated.
void check_class_sizes(const ImageSet& images);

/// The workflow of a SourcePlan that trains a network: decodes the images, holds some out, and
/// stores the pixels as shards. The job does not depend on the names or the order of the images.
/// Throws like encode_table().
[[nodiscard]] TrainingJob plan_cnn_job(const SourcePlan& source,
                                       const Manifest& manifest,
                                       const TrainingOptions& options,
                                       StageRunner& runner);

}  // namespace gradmill::pipeline
