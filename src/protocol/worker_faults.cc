#include "protocol/worker_faults.h"

#include "base/error.h"

namespace gradmill {

std::optional<RowError> find_worker_fault(const PredictionsView& predictions) {
  std::optional<RowError> fault;
  for (std::size_t row = 0; row < predictions.rows() && fault != RowError::kOutOfMemory; ++row) {
    if (const std::optional<RowError> error = predictions.error_at(row); is_worker_fault(error)) {
      fault = error;
    }
  }
  return fault;
}

Predictions merge_attempts(const PredictionsView& earlier, const PredictionsView& later) {
  Predictions merged;
  for (std::size_t row = 0; row < earlier.rows(); ++row) {
    const PredictionsView kept =
        (supersedes(later.error_at(row), earlier.error_at(row)) ? later : earlier).part(row, 1);
    merged.classes += kept.classes;
    merged.values += kept.values;
  }
  return merged;
}

void throw_if_out_of_memory(std::optional<RowError> error) {
  if (error == RowError::kOutOfMemory) {
    throw Error(ErrorCode::kFailed, std::string(row_error_text(*error)));
  }
}

}  // namespace gradmill
