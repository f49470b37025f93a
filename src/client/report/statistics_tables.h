// The output of `job stats` and `model stats`.
#pragma once

#include <iosfwd>

#include <wire/coordinator_types.h>

#include "client/request/request.h"

namespace gradmill::client {

/// Prints the throughput and latency percentiles of a job's tasks, as text or JSON.
void write_statistics(std::ostream& to, const wire::JobStatisticsResponse& job, Format format);
/// Prints the throughput and latency percentiles of a model's online and batch predictions.
void write_statistics(std::ostream& to, const wire::ModelStatisticsResponse& model, Format format);

}  // namespace gradmill::client
