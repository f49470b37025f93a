// Lets one function describe a workflow, whether it runs in this process or as a job.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/buckets.h"
#include "job/preparer.h"
#include "job/stage.h"
#include "pipeline/read/blob_files.h"

namespace gradmill::pipeline {

/// A call of a stage that was registered with reporting_errors().
struct StageCall {
  TaskInput input;
  std::uint64_t rows = 1;     ///< See job::Task.
  job::ItemRetry items{};     ///< See job::Task. The outputs end with their status byte.
  std::string destination{};  ///< See job::Task.
};

struct StageOutput {
  BlobRef result;  ///< See stage_result().
  /// The parts of its payloads. They may have no bytes, and are meant as inputs of further calls.
  /// StageRunner::load() also knows those that are not slices by their `ref`.
  std::vector<Blob> parts{};

  /// Returns the only part. Throws Error(kInvalidInput) if there is another number.
  [[nodiscard]] const Blob& only_part() const;
};

/// Adds a payload without slices to the result of a stage.
void emit_part(const job::StageInput& input, std::string bytes);

/// Runs a stage and appends a status to its output, so that bad data is a result, not a fault.
[[nodiscard]] std::string run_with_status(job::Stage stage, const job::StageInput& input);
template <job::Stage kStage>
[[nodiscard]] std::string reporting_errors(const job::StageInput& input) {
  return run_with_status(kStage, input);
}

/// Returns a StageOutput::result without its status.
[[nodiscard]] std::string_view stage_result(const Blob& output);

/// Performs the steps of a workflow. A job replays the workflow from its start after each step, so
/// the sequence of calls must depend only on their results. Not thread-safe, except for load().
class StageRunner {
 public:
  /// `buckets` is null if the workflow uses none, and otherwise must outlive the runner.
  explicit StageRunner(Buckets* buckets) : buckets_(buckets) {}
  virtual ~StageRunner() = default;

  [[nodiscard]] Blob load(const BlobRef& ref);
  [[nodiscard]] BlobLoader loader() { return std::bind_front(&StageRunner::load, this); }
  /// Returns a part of a StageOutput with its bytes.
  [[nodiscard]] Blob load_part(const Blob& part) { return load_blob(part, loader(), buckets_); }
  /// Throws Error(kInvalidInput) if there are none.
  [[nodiscard]] Buckets& buckets() const;

  /// Returns the content of an object, as chunks that are read on demand.
  [[nodiscard]] FileContent add_object(const ObjectVersion& object);
  /// Returns the same bytes in chunks that have nothing else, where they are those of an object.
  [[nodiscard]] FileContent narrow(FileContent content);

  /// Returns the result of `compute`, which a replay does not call again.
  [[nodiscard]] virtual std::string once(const std::function<std::string()>& compute) = 0;
  /// Within once(), makes bytes available to later steps.
  [[nodiscard]] virtual BlobRef keep(std::string bytes) = 0;

  /// Runs `calls` in parallel, and returns their outputs. Throws the error of the first that fails.
  [[nodiscard]] std::vector<StageOutput> run(std::vector<StageCall> calls);

 protected:
  /// Runs a call in this process.
  [[nodiscard]] TaskResult run_here(StageCall call, const std::stop_token& stop);

 private:
  [[nodiscard]] virtual Blob load_stored(const BlobRef& ref) = 0;
  [[nodiscard]] virtual std::vector<StageOutput> execute(std::vector<StageCall> calls) = 0;
  [[nodiscard]] FileExtent add_range(const ObjectVersion& object,
                                     std::uint64_t offset,
                                     std::uint64_t bytes);

  Buckets* buckets_;
  std::map<BlobRef, std::shared_ptr<const BlobOrigin>> ranges_;
};

/// Runs a workflow on threads. Its blobs never leave the process, so they have serial numbers
/// instead of digests.
class LocalStageRunner final : public StageRunner {
 public:
  /// `others` provides the blobs that this runner has not created.
  LocalStageRunner(int threads,
                   std::stop_token stop,
                   BlobLoader others = loader_of({}),
                   Buckets* buckets = nullptr)
      : StageRunner(buckets),
        threads_(threads),
        stop_(std::move(stop)),
        others_(std::move(others)) {}

  /// Returns the content of a regular file, as chunks that load() reads on demand.
  [[nodiscard]] FileContent add_file(const std::string& path);

  [[nodiscard]] std::string once(const std::function<std::string()>& compute) override {
    return compute();
  }
  [[nodiscard]] BlobRef keep(std::string bytes) override;

 private:
  [[nodiscard]] Blob load_stored(const BlobRef& ref) override;
  [[nodiscard]] std::vector<StageOutput> execute(std::vector<StageCall> calls) override;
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
      Buckets* buckets,
      const std::stop_token& stop,
      const std::function<void(JobStageRunner&)>& workflow);

  /// Returns the job's next step, which the workflow may complete.
  [[nodiscard]] job::WorkflowStep& step() { return step_; }

  [[nodiscard]] std::string once(const std::function<std::string()>& compute) override;
  [[nodiscard]] BlobRef keep(std::string bytes) override;
  /// Like run(), for `count` tasks of any kind. Sets their keys, and does not interpret their
  /// outputs.
  [[nodiscard]] std::vector<BlobRef> await(
      std::size_t count, const std::function<job::Task(std::uint32_t)>& make_task);

 private:
  JobStageRunner(const job::DurableState& state,
                 const BlobLoader& load,
                 Buckets* buckets,
                 std::stop_token stop)
      : StageRunner(buckets),
        outputs_(state.outputs),
        load_(load),
        stop_(std::move(stop)),
        step_{{state.summary}} {}

  [[nodiscard]] Blob load_stored(const BlobRef& ref) override;
  [[nodiscard]] std::vector<StageOutput> execute(std::vector<StageCall> calls) override;
  [[nodiscard]] std::vector<Blob> parts_of(TaskKey task);
  BlobRef add(std::uint64_t key, Blob output);

  const std::map<std::uint64_t, BlobRef>& outputs_;
  const BlobLoader& load_;
  const std::stop_token stop_;
  job::WorkflowStep step_;
  std::map<BlobRef, SharedBytes> added_;  // The outputs in `step_`.
  TaskKey last_;
};

}  // namespace gradmill::pipeline
