// What the coordinator itself does for jobs: steps of the server, validations, versions of models.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "coordinator/core/action.h"
#include "coordinator/core/job/job.h"
#include "coordinator/core/kinds/training.h"
#include "coordinator/core/kinds/workload.h"
#include "coordinator/service/model_keeper.h"
#include "coordinator/service/sliced_work.h"
#include "evaluation/validation_rows.h"

namespace gradmill::coordinator {

/// Serves all jobs by turns in two lines: one makes the steps, which the next rounds wait for;
/// the other does what goes over the validation rows, and keeps these laid out. The owner makes its
/// calls one at a time.
class ServerWork {
 public:
  /// What the owner does, in a thread of either line.
  struct Hooks {
    /// Whether the job's oldest work that is not answered is for a round that was dropped: `stale`
    /// counts its steps, or its validations, of that kind.
    std::function<bool(const std::string& job, std::size_t (TrainingWork::*stale)() const)>
        is_needless;
    /// The answer to add() of a round.
    std::function<void(const std::string& job, WorkNews answer)> answer;
    /// The answer to add_version(): `models` has the version, unless it could not be made.
    std::function<void(const std::string& job)> version_made;
    /// Answers add_version() by giving it up, if the job no longer wants it; whether it has.
    std::function<bool(const std::string& job)> drop_unwanted_version;
    /// Loads a shard of the job. Work is retried while this throws Error(kUnavailable).
    std::function<Blob(const std::string& job, const BlobRef& ref)> load_input;
  };

  /// The rows that stay laid out take up to `row_bytes_max`.
  ServerWork(std::uint64_t row_bytes_max, ModelKeeper& models, Hooks hooks);

  void start();
  /// Ends with the parts that are being done; what is left is dropped.
  void stop();

  void add(const Job& job, AggregateRound round);
  void add(const Job& job, const ValidateRound& round);
  /// Makes the version of the model of a job that is about to succeed.
  void add_version(const Job& job);
  /// Frees the job's decoded validation rows.
  void forget_rows(JobNumber job);
  /// The job has ended: nothing more is done for it.
  void forget(JobNumber job);

 private:
  [[nodiscard]] std::shared_ptr<evaluation::ValidationRows> rows_of(const Job& job);
  /// Does a part of what closes a round: `parts` has the answer once nothing is left. If that
  /// throws, the answer is a `Failed`.
  template <class Failed, class Parts>
  bool close_round(const std::string& job, std::uint32_t round, const Parts& parts);

  ModelKeeper& models_;
  const Hooks hooks_;
  evaluation::ValidationCacheBudget row_room_;
  std::map<JobNumber, std::shared_ptr<evaluation::ValidationRows>>
      rows_;  // of jobs that have not ended
  SlicedWork steps_;
  SlicedWork checks_;  // validations, and what else goes over the validation rows
};

}  // namespace gradmill::coordinator
