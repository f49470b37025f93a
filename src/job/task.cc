#include "job/task.h"

#include <algorithm>
#include <cmath>

#include "ml/ensemble/resumable_fit.h"

namespace gradmill::job {
namespace {

/// The bound keeps sums of durations finite.
bool is_plausible_duration(double seconds) {
  constexpr double kLongest = 1e9;
  return seconds >= 0 && seconds <= kLongest;
}

bool is_valid_curve(const std::vector<ml::EpochMetrics>& curve) {
  return curve.size() <= ml::kCurvePointsMax &&
         std::ranges::all_of(curve, &ml::EpochMetrics::is_finite);
}

}  // namespace

std::string check_result(const Task& task, TaskState state, TaskResult& result) {
  if (!is_plausible_duration(result.compute_seconds) ||
      !is_plausible_duration(result.delay_seconds)) {
    return "sent invalid timings";
  }
  if (!is_valid_curve(result.progress.curve) || !result.progress.log.is_valid()) {
    return "sent an invalid learning curve";
  }
  const bool is_stage = task.input.operation == Operation::kStage;
  if (!is_stage && task.input.slices > 0
          ? result.payloads.size() != 1 ||
                std::max<std::size_t>(1, result.payloads.front().slices.size()) != task.input.slices
          : result.payloads.size() > (is_stage ? kPayloadsMax : 0)) {
    return "sent the wrong number of payloads or slices";
  }
  if (state != TaskState::kYielded) {
    return task.verify ? task.verify(result) : "";
  }
  if (!task.input.is_resumable()) {
    return "sent a checkpoint for a task that is not resumable";
  }
  Blob& checkpoint = result.output;
  if (!ml::is_intact_checkpoint(*checkpoint.bytes)) {
    return "sent a corrupt checkpoint";
  }
  if (checkpoint.ref.digest == Digest{}) {
    checkpoint.ref.digest = sha256(*checkpoint.bytes);
  }
  return "";
}

}  // namespace gradmill::job
