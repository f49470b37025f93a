// Worker faults: the row errors that the machine may have caused, so that another node should try
// before the item is blamed. All functions are pure.
#pragma once

#include <optional>

#include "protocol/prediction.h"

namespace gradmill {

/// Returns whether an item's result is a crash, a timeout or a lack of memory.
[[nodiscard]] constexpr bool is_worker_fault(std::optional<RowError> error) {
  return error == RowError::kCrashed || error == RowError::kTimedOut ||
         error == RowError::kOutOfMemory;
}

/// Returns whether the result of a `later` attempt at an item replaces that of an `earlier` one.
/// A lack of memory replaces nothing, because it reveals the least about the item.
[[nodiscard]] constexpr bool supersedes(std::optional<RowError> later,
                                        std::optional<RowError> earlier) {
  return is_worker_fault(earlier) && later != RowError::kOutOfMemory;
}

/// Returns a worker fault among the rows, if there is one. kOutOfMemory takes precedence.
[[nodiscard]] std::optional<RowError> find_worker_fault(const PredictionsView& predictions);

/// Combines two attempts at the same rows. A row keeps a worker fault only if it has one in both.
[[nodiscard]] Predictions merge_attempts(const PredictionsView& earlier,
                                         const PredictionsView& later);

/// Throws Error(kFailed) for kOutOfMemory. Training calls it for its items, because skipping a
/// valid item would make the model depend on the machine.
void throw_if_out_of_memory(std::optional<RowError> error);

}  // namespace gradmill
