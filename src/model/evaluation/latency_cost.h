// Estimates what a limit on the latency has cost in accuracy.
#pragma once

#include <span>
#include <stop_token>

#include "base/blob_loader.h"
#include "protocol/job_specification.h"

namespace gradmill::evaluation {

struct LatencyCost {
  double unlimited_latency = 0;  ///< The seconds per row of the model without the limit.
  double loss_increase = 0;      ///< Relative to that model's log loss or RMSE. At least 0.
};

/// Compares the model of an ensemble job with the one that the same `results` give without
/// Portfolio::latency_max. Throws like measure().
///
/// Cross-validation predicts each row with one member per candidate, so it cannot see the gain from
/// averaging more. That gain equals the members' divergence from their mean, which needs no labels
/// (the ambiguity decomposition; Krogh and Vedelsby 1995). It is measured on training rows.
[[nodiscard]] LatencyCost latency_cost(const JobSpecification& specification,
                                       std::span<const Blob> results,
                                       const BlobLoader& load,
                                       const std::stop_token& stop);

}  // namespace gradmill::evaluation
