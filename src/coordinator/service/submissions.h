// Validates submitted jobs and queues them.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/keyed_lines.h"
#include "coordinator/service/blob_repository.h"
#include "coordinator/service/durable_calls.h"
#include "coordinator/service/model_keeper.h"
#include "coordinator/service/shared_scheduler.h"
#include "protocol/job_specification.h"
#include "protocol/submit_options.h"

namespace gradmill::coordinator {

/// Thread-safe. A job is durable on return, or else as in DurableCalls.
class Submissions {
 public:
  /// `jobs_max` may be there that have not ended. The others must outlive it.
  Submissions(SharedScheduler& scheduler,
              DurableCalls& calls,
              BlobRepository& blobs,
              ModelKeeper& models,
              std::uint32_t jobs_max)
      : scheduler_(scheduler),
        calls_(calls),
        blobs_(blobs),
        model_keeper_(models),
        jobs_max_(jobs_max) {}

  /// Queues the job and returns nothing, or returns the blobs that must be put first. The same id
  /// with the same specification is the same job, already submitted. So is that of the same `call`,
  /// as in DurableCalls, though it may have ended and be gone by now. Throws Error(kInvalidInput)
  /// that names what is wrong, Error(kUnavailable) when stopping or when there are too many jobs,
  /// Error(kFailed) when the store cannot take it.
  [[nodiscard]] std::vector<Digest> submit(const std::string& id,
                                           const JobSpecification& specification,
                                           const SubmitOptions& options = {},
                                           const std::string& call = {});
  /// Whether submit() has taken the job by this call, for a caller who cannot make it again.
  [[nodiscard]] bool has_taken(const std::string& id, const std::string& call);

 private:
  /// With the scheduler's lock. Throws Error(kInvalidInput) if another job has the id.
  [[nodiscard]] bool has_job(const std::string& id,
                             const JobSpecification& specification,
                             const SubmitOptions& options) const;
  /// See job_intake.h. Throws Error(kNotFound) if the model of a prediction job is not here.
  [[nodiscard]] JobSubmission admit(const std::string& id,
                                    const std::shared_ptr<const JobSpecification>& specification);
  /// Throws Error(kUnavailable) if there are too many jobs for one more. Needs the lock.
  void check_job_limit() const;
  /// Returns the blobs whose stored copy is missing or corrupt. Uploading them again repairs them.
  [[nodiscard]] std::vector<Digest> unreadable(const std::vector<BlobRef>& refs);
  /// Tries for one id come one after the other: a client that had no answer in time would else have
  /// the same work done twice, and give up on a job that is still to come. Throws NotDurableYet
  /// after some seconds.
  [[nodiscard]] std::shared_ptr<void> await_earlier_tries(const std::string& id);
  /// Each prediction job decodes its model. Those of one large model do so one
  /// after the other, priorities by turns, so that a crowd of them leaves memory and time to other
  /// jobs. Null for other jobs. Throws Error(kUnavailable) if the wait is too long.
  [[nodiscard]] std::shared_ptr<void> await_turn_to_check_model(
      const JobSpecification& specification, const JobPriority& priority);

  SharedScheduler& scheduler_;
  DurableCalls& calls_;
  BlobRepository& blobs_;
  ModelKeeper& model_keeper_;
  const std::uint32_t jobs_max_;
  KeyedLines<std::string> tries_;  // by id of the job
  KeyedLines<Digest> model_checks_;
};

}  // namespace gradmill::coordinator
