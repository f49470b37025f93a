// A training job in this process: the tasks of nodes and the steps of a coordinator, without
// either.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>

#include "engine/training_job.h"
#include "evaluation/trained_model.h"

namespace gradmill::engine {

/// A finished round, or fit of an ensemble.
struct LocalRound {
  std::uint32_t round = 0;  ///< From 1.
  std::optional<double> validation_error;
  double seconds = 0;  ///< Since the one before.
  double loss = 0;     ///< Of a fit of an ensemble.
};

struct LocalOptions {
  int threads = 1;
  std::stop_token stop{};  ///< Ends the training with what there is by then.
  /// Called for each in their order, by one thread at a time.
  std::function<void(const LocalRound&)> finished = [](const LocalRound&) {};
};

struct LocalResult {
  evaluation::Outcome outcome;  ///< Its round is 0 if there is no model.
  Blob weights;                 ///< After that round.
  std::string doubt;            ///< See evaluation::doubt_about().
  bool diverged = false;        ///< The round after the last finished one is not finite.
};

/// The weights have the bits that the job gives on a cluster, whatever the threads. A caller who
/// gives up the blobs saves their memory: one of rounds goes once it is laid out for good.
[[nodiscard]] LocalResult train_locally(TrainingJob job, const LocalOptions& options);

}  // namespace gradmill::engine
