// The result of a training task.
#pragma once

#include <cstdint>
#include <string>

namespace gradmill::ml {

/// The parameter update and statistics produced by one training task.
struct TrainingResult {
  /// The parameter update (new minus old), as little-endian values of the job's floating-point
  /// type.
  std::string delta;
  std::uint32_t epochs = 0;  ///< The number of complete passes over the shard.
  std::uint64_t steps = 0;   ///< The number of optimiser steps.
  /// The training loss, summed over the shard. For full-batch gradient descent it is the loss of
  /// the last forward pass. Otherwise it is the mean per-row loss of all batches times the row
  /// count.
  double loss = 0;
  bool cancelled = false;  ///< Training was stopped on request; the other fields are unspecified.
  bool diverged = false;   ///< The loss or the parameters are no longer finite.
};

}  // namespace gradmill::ml
