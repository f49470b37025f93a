// Blobs that clients fetch, and the results of jobs that they have taken.
#pragma once

#include <string>

#include "coordinator/service/blob_repository.h"
#include "coordinator/service/journal.h"
#include "coordinator/service/model_keeper.h"
#include "coordinator/service/shared_scheduler.h"

namespace gradmill::coordinator {

/// Thread-safe.
class JobResults {
 public:
  /// All must outlive it.
  JobResults(SharedScheduler& scheduler,
             Journal& journal,
             BlobRepository& blobs,
             ModelKeeper& models)
      : scheduler_(scheduler), journal_(journal), blobs_(blobs), model_keeper_(models) {}

  /// Whatever is here of that name, data too. Throws Error(kNotFound).
  [[nodiscard]] Blob get_blob(const BlobRef& ref);
  /// Whether the blob is a registered model, or what a job has for a result now.
  [[nodiscard]] bool is_result(const BlobRef& ref);
  /// Somebody has all of the blob: if it is the result of an ended job, that need not be kept for
  /// him any longer than others.
  void note_taken(const BlobRef& ref);
  /// Somebody has all predictions of the job: if it has ended, it need not be kept for him any
  /// longer than others.
  void note_taken(const std::string& job);

 private:
  /// The job is among the first to be forgotten, also after a restart, if it has ended.
  void spend(const std::string& job);

  SharedScheduler& scheduler_;
  Journal& journal_;
  BlobRepository& blobs_;
  ModelKeeper& model_keeper_;
};

}  // namespace gradmill::coordinator
