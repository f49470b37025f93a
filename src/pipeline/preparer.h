// The stages of a training job that come before fitting, for both executors.
#pragma once

#include <functional>
#include <memory>

#include "base/buckets.h"
#include "job/preparer.h"
#include "pipeline/embed/embedding_cache.h"

namespace gradmill::pipeline {

/// Makes a blob available to the executor's loader, at least while the result exists. Thread-safe.
using BlobSink = std::function<std::shared_ptr<void>(const Blob&)>;

/// The planned job's inputs go to `store`. `buckets` is null if jobs cannot use any.
[[nodiscard]] std::shared_ptr<job::Preparer> make_preparer(
    EmbeddingCacheOptions cache, BlobSink store, std::shared_ptr<Buckets> buckets = nullptr);

/// Checks a submitted job with a SourcePlan or a PredictionPlan::source without reading its data.
/// Throws Error(kInvalidInput).
void check_source(const JobSpecification& specification, const BlobLoader& load);

/// The URLs below which a job uses objects in buckets.
struct BucketUse {
  std::vector<std::string> read{};
  std::string written{};  ///< May be empty.
};

/// Returns what the tasks of any job use. Throws like check_source().
[[nodiscard]] BucketUse bucket_use(const JobSpecification& specification, const BlobLoader& load);

/// Returns the definition of a planned training job, whose shards `load` provides unless they
/// are among `known_rows`.
[[nodiscard]] job::Definition define_planned_job(
    JobSpecification specification,
    const BlobLoader& load,
    const std::map<BlobRef, std::uint64_t>& known_rows = {});

/// Lets this process run the tasks that a preparer creates. Thread-safe and idempotent.
void register_data_stages();

}  // namespace gradmill::pipeline
