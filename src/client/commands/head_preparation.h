// Prepares `gradmill train` for images, and for tables with --backbone.
#pragma once

#include <optional>

#include "client/link/coordinator_client.h"
#include "client/report/console.h"
#include "client/request/request.h"
#include "engine/embed/head_training.h"

namespace gradmill::client {

struct TrainingImages {
  engine::ItemSet training{};
  engine::ItemSet validation{};
};

/// Lists the request's images, or returns nullopt if its data is a table. A directory holds either
/// class folders, or train/ and optionally validation/, valid/ or val/ with class folders inside.
/// Throws Error(kInvalidInput) if --validation has no images.
[[nodiscard]] std::optional<TrainingImages> find_training_images(const TrainRequest& request);

struct OpenedBackbone {
  engine::FeatureExtractor extractor{};
  SharedBytes file{};  ///< The model file; null if it is on the coordinator.
};

/// Resolves --backbone, or the default for images. The extractor prints its progress; `link` and
/// `console` must outlive it. Throws Error(kInvalidInput) if --output cannot hold a backbone.
[[nodiscard]] OpenedBackbone open_backbone(const TrainRequest& request,
                                           int threads,
                                           CoordinatorClient& link,
                                           const Console& console);

/// Downloads the model file of a training job's backbone. Returns null if the job has none.
[[nodiscard]] SharedBytes fetch_backbone(CoordinatorClient& link,
                                         const JobSpecification& specification);

/// Returns the job's backbone if fetch_backbone() has cached it and its digest matches, else null.
[[nodiscard]] SharedBytes find_cached_backbone(const JobSpecification& specification);

}  // namespace gradmill::client
