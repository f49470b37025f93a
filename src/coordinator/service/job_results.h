// Blobs that clients fetch, and the results of jobs that they have taken.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "base/blob_cache.h"
#include "coordinator/ports/job_store.h"
#include "coordinator/service/downloads.h"
#include "coordinator/service/journal.h"
#include "coordinator/service/lent_blobs.h"
#include "coordinator/service/model_keeper.h"
#include "coordinator/service/shared_scheduler.h"

namespace gradmill::coordinator {

/// Thread-safe.
class JobResults {
 public:
  /// All must outlive it.
  JobResults(SharedScheduler& scheduler,
             Journal& journal,
             BlobCache& blobs,
             JobStore& store,
             ModelKeeper& models)
      : scheduler_(scheduler),
        journal_(journal),
        blobs_(blobs),
        store_(store),
        model_keeper_(models) {}

  /// Whatever is here of that name, data too. Throws Error(kNotFound).
  [[nodiscard]] Blob get_blob(const BlobRef& ref);
  /// As get_blob(), for a client who may hold it for as long as he likes. Also throws as Downloads.
  [[nodiscard]] Blob lend_blob(const BlobRef& ref, const std::string& caller);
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
  BlobCache& blobs_;
  JobStore& store_;
  ModelKeeper& model_keeper_;
  LentBlobs read_;  // weights and data from the store
  Downloads downloads_{std::uint64_t{1} << 30U, std::chrono::seconds(2)};
};

}  // namespace gradmill::coordinator
