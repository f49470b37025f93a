// The work that the coordinator itself does for jobs: reading, aggregation, validation,
// assembly, and writing predictions.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>

#include "coordinator/service/model_building.h"
#include "coordinator/service/shared_scheduler.h"
#include "pipeline/preparer.h"

namespace gradmill::coordinator {

/// Performs the Compute and Finalize actions on a thread pool, and reports their results to the
/// scheduler. Work is retried while the store is unavailable.
///
/// All methods except run() and stop() require the scheduler's lock.
class JobComputations {
 public:
  /// Starts the threads. `scheduler` must outlive this object.
  JobComputations(SharedScheduler& scheduler,
                  job::BlobLoader load,
                  pipeline::BlobSink store,
                  Buckets& buckets);
  JobComputations(const JobComputations&) = delete;
  JobComputations& operator=(const JobComputations&) = delete;
  ~JobComputations();

  /// Queues a computation.
  void start(Compute action);
  /// Runs a computation on the calling thread, which must not hold the lock.
  void run(const Compute& action, const std::stop_token& token = {});
  /// Interrupts a run's computations and discards their results.
  void cancel(RunId id);

  /// Assembles the job's model or writes its stored output, if it has one, and then calls
  /// Scheduler::finalized().
  void finalize(const Job& job);
  /// Ends a job's finalization, and attaches the model version or the stored output if `change`
  /// records the success.
  void attach_result(StateChanged& change);

  /// Returns the error after which a computation of the job is being retried, if any.
  [[nodiscard]] std::optional<std::string> obstacle(const std::string& job) const;

  /// Returns freed memory to the operating system, in the background.
  void trim_memory();

  /// Interrupts all work and joins the threads. Call it after SharedScheduler::stop().
  void stop();

 private:
  class Pool;
  struct Finalization {
    std::stop_source stop;
    std::optional<ModelAdded> version;
    std::shared_ptr<const OutputFile> file;
  };

  void assemble(const Job& job, const std::stop_token& token);
  void write_output(const Job& job, const std::stop_token& token);
  /// Calls `work` until it no longer throws Error(kUnavailable) or lacks disk space, or `token`
  /// requests a stop. Fails the job after InputLost; other exceptions propagate.
  void run_with_retries(const std::string& id,
                        const std::stop_token& token,
                        const std::function<void()>& work);
  /// Passes an event to the scheduler, unless `token` requests a stop.
  void report(const std::stop_token& token, const std::function<Actions(TimePoint)>& event);

  SharedScheduler& scheduler_;
  const job::BlobLoader load_;
  const pipeline::BlobSink store_;
  Buckets& buckets_;
  std::map<RunId, std::stop_source> runs_;
  std::map<std::string, Finalization> finalizations_;                       // By job.
  std::multimap<std::string, std::weak_ptr<const std::string>> obstacles_;  // By job.
  const std::unique_ptr<Pool> pool_;
  const std::unique_ptr<Pool> data_pool_;  // See job::Computation::reads_data.
};

}  // namespace gradmill::coordinator
