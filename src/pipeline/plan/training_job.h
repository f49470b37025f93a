// A training job with its inputs. The same job can run locally or on a cluster.
#pragma once

#include <vector>

#include "base/blob.h"
#include "base/blob_loader.h"
#include "protocol/file_name.h"
#include "protocol/job_specification.h"
#include "table/profile/schema.h"

namespace gradmill::pipeline {

struct TrainingJob {
  JobSpecification specification;
  std::vector<Blob> blobs{};  ///< The job's inputs, except those that are stored or deferred.
  table::Schema schema{};     ///< With notes and warnings for the user. Empty for a SourcePlan.
  BlobLoader deferred_blobs = loader_of({});  ///< Builds the inputs that are too large to hold.
  /// The rows of each shard that tasks have stored, and that is therefore not among `blobs`.
  std::map<BlobRef, std::uint64_t> stored_rows{};
  std::vector<FileRef> inputs{};  ///< The stored tables that the data comes from.
};

}  // namespace gradmill::pipeline
