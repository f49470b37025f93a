// Runs a training job in the current process, without a coordinator or compute nodes.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>

#include "engine/plan/training_job.h"
#include "ml/ensemble/fit_progress.h"
#include "model/evaluation/trained_model.h"

namespace gradmill::engine {

/// A progress report for one completed training round or, in an ensemble job, one trained network.
struct LocalRound {
  /// One-based index of the training round or, in an ensemble job, of the trained network.
  std::uint32_t round = 0;
  std::optional<double> validation_error;
  double seconds = 0;  ///< Wall-clock time since the previous progress report.
  /// The loss reported for a network of an ensemble job, such as a hyperparameter search trial,
  /// after which the model as a whole is not validated.
  double loss = 0;
  std::vector<ml::EpochMetrics> curve{};  ///< The network's learning curve, in an ensemble job.
  std::uint32_t rounds = 0;     ///< The job's total. An ensemble lowers it as it drops candidates.
  std::uint32_t candidate = 0;  ///< In an ensemble job; see ml::FitSpec.
  std::uint32_t fold = 0;
};

struct LocalOptions {
  int threads = 1;
  std::stop_token stop{};  ///< Stops training early, keeping the model trained so far.
  /// Progress callback, invoked in order after each training round, search trial or ensemble
  /// member. Calls never overlap.
  std::function<void(const LocalRound&)> finished = [](const LocalRound&) {};
  /// If set, receives the progress of the search trial or ensemble member with the zero-based index
  /// `fit`, at least once per epoch. Calls overlap neither each other nor `finished`.
  std::function<void(std::uint32_t fit, const ml::FitProgress&)> fit_progress{};
};

struct LocalResult {
  /// The training round chosen as the final model, and its metrics. Round 0 means that no model was
  /// trained.
  evaluation::Outcome outcome;
  Blob weights;           ///< The input of evaluation::trained_model(). Its digest is not set.
  Digest parameters;      ///< The digest of the final model's parameters.
  std::string warning;    ///< A warning if the model performs poorly; otherwise empty.
  bool diverged = false;  ///< Whether training stopped on non-finite weights or errors.
};

/// Trains `job` in this process. The weights are bit-identical to those from a cluster, for any
/// thread count. Move the job in to let round-based training free each shard once it is cached.
[[nodiscard]] LocalResult train_locally(TrainingJob job, const LocalOptions& options);

}  // namespace gradmill::engine
