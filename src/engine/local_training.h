// Runs a training job in the current process, without a coordinator or compute nodes.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>

#include "engine/training_job.h"
#include "evaluation/trained_model.h"

namespace gradmill::engine {

/// A progress report for one completed training round or ensemble fit.
struct LocalRound {
  std::uint32_t round = 0;  ///< One-based index of the round or fit.
  std::optional<double> validation_error;
  double seconds = 0;  ///< Wall-clock time since the previous report.
  double loss = 0;     ///< Loss of an ensemble fit that is not validated, such as a search trial.
};

struct LocalOptions {
  int threads = 1;
  std::stop_token stop{};  ///< Stops training early, keeping the model trained so far.
  /// Progress callback, invoked in order after each round or fit. Calls never overlap.
  std::function<void(const LocalRound&)> finished = [](const LocalRound&) {};
};

struct LocalResult {
  evaluation::Outcome outcome;  ///< The selected round and its metrics; round 0 means no model.
  Blob weights;                 ///< The weights after the selected round.
  std::string warning;          ///< A warning if the model performs poorly; otherwise empty.
  bool diverged = false;        ///< Whether training stopped on non-finite weights or errors.
};

/// Trains `job` in this process. The weights are bit-identical to those from a cluster, for any
/// thread count. Move the job in to let round-based training free each shard once it is cached.
[[nodiscard]] LocalResult train_locally(TrainingJob job, const LocalOptions& options);

}  // namespace gradmill::engine
