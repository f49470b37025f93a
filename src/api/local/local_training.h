// Runs a training job in the current process, without a coordinator or compute nodes.
#pragma once

#include <functional>
#include <optional>
#include <stop_token>

#include "gradmill/progress.h"
#include "job/assembly.h"
#include "pipeline/embed/embedding_cache.h"
#include "pipeline/plan/training_job.h"

namespace gradmill::pipeline {

/// The callbacks never overlap. An exception from one ends the training and propagates.
struct LocalOptions {
  int threads = 1;
  std::stop_token stop{};  ///< Stops training early, keeping the model trained so far.
  /// Called once, before the first fit or round.
  std::function<void(const JobSpecification&, const table::Schema&)> on_planned =
      [](const auto&, const auto&) {};
  /// Receives the commits of every stage.
  std::function<void(const job::Commit&)> on_commit = [](const job::Commit&) {};
  /// If set, receives the progress of the zero-based `fit` of an ensemble at least once per epoch.
  std::function<void(std::uint32_t fit, const ml::FitProgress&)> on_fit_progress{};
  /// If set, receives the job's progress after every event. It ends at 1 if there is a model.
  std::function<void(const JobProgress&)> on_progress{};
  EmbeddingCacheOptions embedding_cache{};
};

/// Trains `job` in this process. The weights are bit-identical to those from a cluster, for any
/// thread count. Move the job in, so that each shard can be freed once it has been converted.
///
/// Throws Error(kInvalidInput) for bad data, Error(kFailed) if the training diverges, and
/// Error(kCancelled) if it is stopped before there is a model.
[[nodiscard]] job::AssembledModel train_locally(TrainingJob job, const LocalOptions& options = {});

}  // namespace gradmill::pipeline
