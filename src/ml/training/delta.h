// The parameter update (delta) that a training task returns.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <utility>

#include "ml/parameter_bytes.h"
#include "ml/training/server_optimizer.h"
#include "ml/training/training_result.h"

namespace gradmill::ml {

/// Stores a training task's parameter update, `parameters - start`, in `result.delta`, overwriting
/// `parameters` with the difference. Sets `result.diverged` instead if the difference is not
/// finite. Does nothing if training was cancelled or has already diverged.
template <class T>
void set_delta(TrainingResult& result, std::span<const T> start, std::span<T> parameters) {
  if (result.cancelled || result.diverged) {
    return;
  }
  for (std::size_t k = 0; k < parameters.size(); ++k) {
    parameters[k] -= start[k];
  }
  std::string delta = bytes_from<T>(parameters);
  result.diverged =
      !all_finite(delta, sizeof(T) == sizeof(float) ? Precision::kFloat : Precision::kDouble);
  if (!result.diverged) {
    result.delta = std::move(delta);
  }
}

}  // namespace gradmill::ml
