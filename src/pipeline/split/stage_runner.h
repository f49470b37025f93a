// Lets one function describe a workflow, whether it runs in this process or as a job.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "job/stage.h"
#include "job/workflow/preparer.h"
#include "pipeline/read/blob_files.h"

namespace gradmill::pipeline {

/// A call of a stage that was registered with reporting_errors().
struct StageCall {
  TaskInput input;
  std::uint64_t rows = 1;  ///< See job::Task.
  job::ItemRetry items{};  ///< See job::Task. The outputs end with their status byte.
};

/// Runs a stage and appends a status to its output, so that bad data is a result, not a fault.
[[nodiscard]] std::string run_with_status(job::Stage stage, const job::StageInput& input);
template <job::Stage kStage>
[[nodiscard]] std::string reporting_errors(const job::StageInput& input) {
  return run_with_status(kStage, input);
}

/// Returns an output of StageRunner::run() without its status.
[[nodiscard]] std::string_view stage_result(const Blob& output);

/// Performs the steps of a workflow. A job replays the workflow from its start after each step, so
/// the sequence of calls must depend only on their results. Not thread-safe, except for load().
class StageRunner {
 public:
  virtual ~StageRunner() = default;

  [[nodiscard]] virtual Blob load(const BlobRef& ref) = 0;
  [[nodiscard]] BlobLoader loader() { return std::bind_front(&StageRunner::load, this); }

  /// Returns the result of `compute`, which a replay does not call again.
  [[nodiscard]] virtual std::string once(const std::function<std::string()>& compute) = 0;
  /// Within once(), makes bytes available to later steps.
  [[nodiscard]] virtual BlobRef keep(std::string bytes) = 0;
  /// Runs `calls` in parallel, and returns their outputs. Throws the error of the first that fails.
  [[nodiscard]] virtual std::vector<BlobRef> run(std::vector<StageCall> calls) = 0;
};

/// Runs a workflow on threads. Its blobs never leave the process, so they have serial numbers
/// instead of digests.
class LocalStageRunner final : public StageRunner {
 public:
  /// `others` provides the blobs that this runner has not created.
  LocalStageRunner(int threads, std::stop_token stop, BlobLoader others = loader_of({}))
      : threads_(threads), stop_(std::move(stop)), others_(std::move(others)) {}

  /// Returns the content of a regular file, as chunks that load() reads on demand.
  [[nodiscard]] FileContent add_file(const std::string& path);

  [[nodiscard]] Blob load(const BlobRef& ref) override;
  [[nodiscard]] std::string once(const std::function<std::string()>& compute) override {
    return compute();
  }
  [[nodiscard]] BlobRef keep(std::string bytes) override;
  [[nodiscard]] std::vector<BlobRef> run(std::vector<StageCall> calls) override;

 private:
  BlobRef add(std::uint64_t bytes, std::function<SharedBytes()> read);

  int threads_;
  std::stop_token stop_;
  BlobLoader others_;
  std::map<BlobRef, std::function<SharedBytes()>> blobs_;
};

/// Replays a workflow on a job's outputs. Each call of once(), run() or await() is a step, whose
/// results are outputs of the job. A task whose node lacks a Python extra is run here.
class JobStageRunner final : public StageRunner {
 public:
  /// Runs `workflow` until it needs tasks or ends, and returns the job's next step.
  [[nodiscard]] static job::WorkflowStep replay(
      const job::DurableState& state,
      const BlobLoader& load,
      const std::stop_token& stop,
      const std::function<void(JobStageRunner&)>& workflow);

  /// Returns the job's next step, which the workflow may complete.
  [[nodiscard]] job::WorkflowStep& step() { return step_; }

  [[nodiscard]] Blob load(const BlobRef& ref) override;
  [[nodiscard]] std::string once(const std::function<std::string()>& compute) override;
  [[nodiscard]] BlobRef keep(std::string bytes) override;
  [[nodiscard]] std::vector<BlobRef> run(std::vector<StageCall> calls) override;
  /// Like run(), for `count` tasks of any kind. Sets their keys, and does not interpret their
  /// outputs.
  [[nodiscard]] std::vector<BlobRef> await(
      std::size_t count, const std::function<job::Task(std::uint32_t)>& make_task);

 private:
  JobStageRunner(const job::DurableState& state, const BlobLoader& load, std::stop_token stop)
      : outputs_(state.outputs), load_(load), stop_(std::move(stop)), step_{{state.summary}} {}

  BlobRef add(TaskKey key, std::string bytes);

  const std::map<std::uint64_t, BlobRef>& outputs_;
  const BlobLoader& load_;
  const std::stop_token stop_;
  job::WorkflowStep step_;
  std::map<BlobRef, SharedBytes> added_;
  TaskKey last_;
};

}  // namespace gradmill::pipeline
