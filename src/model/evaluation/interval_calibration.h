// Fits a regressor's difficulty model, and calibrates its prediction intervals.
#pragma once

#include <span>
#include <string>

#include "base/blob_loader.h"
#include "ml/ensemble/fit_record.h"
#include "protocol/job_specification.h"

namespace gradmill::evaluation {

/// The entries of a model's metadata that define its prediction intervals.
struct IntervalCalibration {
  std::string residual_quantiles{};  ///< See residual_quantiles().
  std::string difficulty{};          ///< Difficulty::text(), or empty.
};

/// Returns the shards that calibrate_intervals() may load: none if the job has no intervals, an
/// ensemble's first shard, which is a sample of all, or a single network's validation shards.
[[nodiscard]] std::span<const BlobRef> calibration_shards(const JobSpecification& specification);

/// Calibrates the intervals on an ensemble's out-of-fold predictions, or on a single network's
/// Measurement::sample. The result has a difficulty model only if that clearly improves them. It is
/// fitted on a bounded sample, and is bit-identical on every machine. Errors of `load` propagate.
[[nodiscard]] IntervalCalibration calibrate_intervals(const JobSpecification& specification,
                                                      const ml::HeldOut& held_out,
                                                      const BlobLoader& load);

}  // namespace gradmill::evaluation
