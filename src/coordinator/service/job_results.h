// Serves downloads, and tracks which job results have been fetched.
#pragma once

#include <string>

#include <wire/coordinator_types.h>

#include "base/lru_cache.h"
#include "coordinator/service/blob_repository.h"
#include "coordinator/service/durable_registry.h"
#include "coordinator/service/journal.h"
#include "coordinator/service/shared_scheduler.h"
#include "job/assembly.h"

namespace gradmill::coordinator {

/// Thread-safe.
class JobResults {
 public:
  /// The arguments must outlive this object.
  JobResults(SharedScheduler& scheduler,
             Journal& journal,
             JobStore& store,
             BlobRepository& blobs,
             DurableRegistry& models)
      : scheduler_(scheduler),
        journal_(journal),
        store_(store),
        blobs_(blobs),
        durable_registry_(models) {}

  /// Returns what a training job has committed, with the validation error of its model only. Throws
  /// Error(kNotFound) for an unknown job.
  [[nodiscard]] job::TrainingOutputs outputs(const std::string& id);

  /// Returns the model of a job, for get_blob(). It assembles a partial model unless the job has
  /// succeeded. Throws Error(kNotFound) if there is none.
  [[nodiscard]] wire::JobModelResponse model(const std::string& id);

  /// Returns any stored blob, including training data. Throws Error(kNotFound).
  [[nodiscard]] Blob get_blob(const BlobRef& ref);
  /// Returns whether the blob is a registered model file or a job's result.
  [[nodiscard]] bool is_result(const BlobRef& ref);
  /// Records that a client has saved an ended job's result, after which the job may expire. Ignores
  /// any other id.
  void note_taken(const std::string& job);

 private:
  SharedScheduler& scheduler_;
  Journal& journal_;
  JobStore& store_;
  BlobRepository& blobs_;
  DurableRegistry& durable_registry_;

  // Models that await their download. Each is owned by its job's specification.
  LruCache<BlobRef, Blob> partial_models_{std::uint64_t{64} << 20U};
};

}  // namespace gradmill::coordinator
