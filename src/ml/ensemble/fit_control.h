// How an executor controls a fit of any learner, and what it gets back.
#pragma once

#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>

#include "ml/ensemble/fit_progress.h"
#include "ml/training/training_result.h"

namespace gradmill::ml {

struct CnnConfig;
class NetworkTrainer;

/// Controls a running fit. Nothing here affects the trained weights.
struct FitControl {
  int threads = 1;
  std::stop_token stop{};  ///< Cancels the fit, possibly within a step.
  /// Requests a checkpoint after the current step. Every call takes at least one step.
  std::stop_token yield{};
  /// If set, is called on the calling thread after each epoch, and within long epochs after a fixed
  /// amount of work (roughly 0.1 s).
  std::function<void(const FitProgress&)> on_progress{};
  /// If false, a cancelled fit may omit a result that takes seconds to produce.
  bool wants_partial_result = false;
  /// Provides the deep learning library, which only convolutional networks need.
  std::function<std::unique_ptr<NetworkTrainer>(
      const CnnConfig&, int threads, const std::stop_token&)>
      open_trainer{};
};

struct FitResult {
  /// Non-empty if the fit yielded: its weights, optimiser state, position, early-stopping state and
  /// curve, followed by a checksum. Apart from the times in a TrainingLog, it does not depend on
  /// the CPU or the thread count.
  std::string checkpoint;
  /// Valid unless the fit yielded. `delta` is an encoded FitRecord, and `epochs` and `loss`
  /// describe the epoch that was kept. A cancelled fit returns its best epoch so far; `delta` is
  /// empty if there is none, or if the fit diverged.
  TrainingResult training;
  FitProgress progress;
};

/// Returns whether `checkpoint` matches its own checksum.
[[nodiscard]] bool is_intact_checkpoint(std::string_view checkpoint);

}  // namespace gradmill::ml
