// From tables and wishes to a job, which gives the same bits in this process and on any nodes.
#pragma once

#include <vector>

#include "base/blob.h"
#include "engine/data_set.h"
#include "engine/wishes.h"
#include "protocol/job_specification.h"

namespace gradmill::engine {

struct TrainingJob {
  JobSpecification specification;
  std::vector<Blob> blobs;  ///< Of the specification.
  table::Schema schema;     ///< What was understood and decided, and what looks wrong.
};

/// Unless the wishes keep files, the job depends on which rows there are, and not on their files,
/// order or dialect. Throws Error(kInvalidInput) for tables that nothing can be learned from, and
/// for whatever a coordinator would refuse.
[[nodiscard]] TrainingJob make_training_job(DataSet data, TrainingWishes wishes);

}  // namespace gradmill::engine
