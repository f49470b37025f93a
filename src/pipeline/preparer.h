// The stages of a training job that come before fitting, for both executors.
#pragma once

#include <functional>
#include <memory>

#include "job/workflow/preparer.h"
#include "pipeline/embed/embedding_cache.h"

namespace gradmill::pipeline {

/// Makes a blob available to the executor's loader, at least while the result exists. Thread-safe.
using BlobSink = std::function<std::shared_ptr<void>(const Blob&)>;

/// The planned job's inputs go to `store`.
[[nodiscard]] std::shared_ptr<job::Preparer> make_preparer(EmbeddingCacheOptions cache,
                                                           BlobSink store);

/// Checks a submitted job with a SourcePlan or a PredictionPlan::source without reading its data.
/// Throws Error(kInvalidInput).
void check_source(const JobSpecification& specification, const BlobLoader& load);

/// Returns the definition of a planned training job, whose shards `load` provides.
[[nodiscard]] job::Definition define_planned_job(JobSpecification specification,
                                                 const BlobLoader& load);

/// Lets this process run the tasks that a preparer creates. Thread-safe and idempotent.
void register_data_stages();

}  // namespace gradmill::pipeline
