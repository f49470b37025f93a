// Serves downloads, and tracks which job results have been fetched.
#pragma once

#include <string>

#include "coordinator/service/blob_repository.h"
#include "coordinator/service/durable_registry.h"
#include "coordinator/service/journal.h"
#include "coordinator/service/shared_scheduler.h"

namespace gradmill::coordinator {

/// Thread-safe.
class JobResults {
 public:
  /// The arguments must outlive this object.
  JobResults(SharedScheduler& scheduler,
             Journal& journal,
             BlobRepository& blobs,
             DurableRegistry& models)
      : scheduler_(scheduler), journal_(journal), blobs_(blobs), durable_registry_(models) {}

  /// Returns any stored blob, including training data. Throws Error(kNotFound).
  [[nodiscard]] Blob get_blob(const BlobRef& ref);
  /// Returns whether the blob is a registered model file or a job's current weights.
  [[nodiscard]] bool is_result(const BlobRef& ref);
  /// Records a complete download. An ended job with these weights is among the first to expire.
  void note_taken(const BlobRef& ref);
  /// Records that all of a job's predictions were fetched, with the same effect.
  void note_taken(const std::string& job);

 private:
  /// Requires the scheduler's lock.
  void mark_fetched(const std::string& job);

  SharedScheduler& scheduler_;
  Journal& journal_;
  BlobRepository& blobs_;
  DurableRegistry& durable_registry_;
};

}  // namespace gradmill::coordinator
