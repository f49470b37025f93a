// A small job for the seed corpus and for the fuzzed coordinator.
#pragma once

#include <memory>
#include <vector>

#include "base/blob.h"
#include "coordinator/scheduler/record.h"
#include "protocol/job_specification.h"

namespace gradmill::fuzz {

/// Two rows of one feature.
[[nodiscard]] Blob shard();
/// The job's final weights.
[[nodiscard]] Blob weights();
/// A job on that shard: two rounds of one epoch, and six parameters.
[[nodiscard]] std::shared_ptr<const JobSpecification> specification();
/// The report of the job's last round.
[[nodiscard]] coordinator::RoundReport report();
/// The records of a successful run of the job, with the id "done".
[[nodiscard]] std::vector<coordinator::Record> finished_job();

}  // namespace gradmill::fuzz
