#include "coordinator/core/round/result_check.h"

#include <cmath>

#include "base/checksum.h"
#include "base/error.h"
#include "ml/ensemble.h"
#include "ml/server_optimizer.h"
#include "protocol/prediction.h"

namespace gradmill::coordinator {

namespace {

/// Sums of such times are finite, and they can be read.
bool is_time(double seconds) {
  constexpr double kLongest = 1e9;
  return seconds >= 0 && seconds <= kLongest;
}

std::optional<std::string> defect_of_delta(const TaskAnswer& answer,
                                           std::string_view delta,
                                           const TaskOffer& offer) {
  if (!ml::all_finite(delta, offer.job->training().rule.precision) || !std::isfinite(answer.loss)) {
    return "sent a delta that is not finite";
  }
  // One of the two is 0; a step is one pass over the shard at most.
  const std::uint64_t epochs_max =
      std::uint64_t{offer.job->training().rule.epochs} + offer.job->training().rule.steps_per_round;
  return answer.epochs <= epochs_max
             ? std::nullopt
             : std::optional<std::string>("sent an invalid number of epochs");
}

std::optional<std::string> defect_of_predictions(std::string_view bytes, const TaskOffer& offer) {
  const ServedModel& model = offer.job->prediction()->model;
  try {
    check_predictions(unpacked(bytes, model.layout), offer.rows->count, model);
  } catch (const Error& error) {
    return "sent invalid predictions: " + std::string(error.what());
  }
  return std::nullopt;
}

}  // namespace

std::uint64_t result_bytes(const TaskOffer& offer) {
  if (offer.rows) {
    return offer.rows->count * offer.job->prediction()->model.layout.row_bytes();
  }
  const TrainingPlan& plan = offer.job->training();
  return plan.is_ensemble()
             ? ml::fit_result_range(plan.rule, ml::fit_at(offer.id.round, offer.id.shard)).bytes
             : offer.weights.ref.bytes;
}

std::optional<std::string> defect_of_size(const TaskAnswer& answer, const TaskOffer& offer) {
  if (answer.delta.bytes == result_bytes(offer)) {
    return std::nullopt;
  }
  const std::string bytes = std::to_string(answer.delta.bytes) + " bytes; ";
  return offer.rows ? "sent predictions of " + bytes + std::to_string(offer.rows->count) +
                          " rows have " + std::to_string(result_bytes(offer))
                    : "sent a delta of " + bytes + "the weights have " +
                          std::to_string(result_bytes(offer));
}

std::optional<std::string> defect_of(const TaskAnswer& answer,
                                     const Blob& delta,
                                     const TaskOffer& offer) {
  if (answer.task != offer.id) {
    return "responded for the wrong task attempt";
  }
  if (answer.weights != offer.weights.ref.digest) {
    return "started from the wrong weights";
  }
  const bool is_inline = answer.delta_bytes != nullptr;
  if (is_inline ? checksum(*delta.bytes) != answer.delta_checksum : delta.ref != answer.delta) {
    return "sent a delta that does not match its checksum";
  }
  if (std::optional<std::string> defect = defect_of_size(answer, offer)) {
    return defect;
  }
  if (!is_time(answer.compute_seconds) || !is_time(answer.delay_seconds)) {
    return "sent invalid timings";
  }
  return offer.rows ? defect_of_predictions(*delta.bytes, offer)
                    : defect_of_delta(answer, *delta.bytes, offer);
}

}  // namespace gradmill::coordinator
