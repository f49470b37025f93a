// Runs a serialised fit of one network (see NetworkTask in gradmill/network.h).
//
// A serialised fit is self-contained: a task's input, its checkpoints and its result all have this
// one format. The functions throw Error(kInvalidInput) for malformed bytes, and are thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "ml/ensemble/resumable_fit.h"

namespace gradmill::ml {

struct NetworkFitSummary {
  Topology topology;
  Precision precision = Precision::kFloat;
  bool finished = false;
  std::uint64_t bytes_max = 0;  ///< Bounds the size of the fit's checkpoints and result.
  /// The validation error of a point is 1 minus the score, or 0 without validation rows.
  FitProgress progress;
};

/// Validates a serialised fit, including its checksum, and describes it.
[[nodiscard]] NetworkFitSummary summarize_network_fit(std::string_view fit);

/// Validates a fit together with its data, and returns the number of rows.
[[nodiscard]] std::uint64_t check_network_task(std::string_view data, std::string_view fit);

struct NetworkTaskResult {
  std::string fit;  ///< The result if `finished` is set, and otherwise a checkpoint.
  bool finished = false;
  FitProgress progress;
};

/// Continues `fit` for at least one step, until it finishes or `control` asks it to stop or yield.
/// `data` is read in place and must be aligned to 8 bytes. Divergence finishes a fit normally.
[[nodiscard]] NetworkTaskResult run_network_task(std::string_view data,
                                                 std::string_view fit,
                                                 const FitControl& control);

}  // namespace gradmill::ml
