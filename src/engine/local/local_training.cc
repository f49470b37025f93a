#include "engine/local/local_training.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "base/freed_memory.h"
#include "engine/local/local_executor.h"
#include "job/kinds.h"
#include "job/task_output.h"
#include "ml/train_shard.h"
#include "model/evaluation/validation_rows.h"
#include "model/formats/shard_blob.h"

namespace gradmill::engine {
namespace {

/// Memory budget for rows cached in kernel layout; training and validation each have their own.
constexpr std::uint64_t kSampleCacheBytes = std::uint64_t{1} << 30U;

/// A job's training shards, each held either as a blob or in kernel layout. Nothing is evicted,
/// because rounds scan the shards cyclically.
class LocalShards {
 public:
  void add(const Blob& blob) { shards_[blob.ref].blob = blob; }

  /// Thread-safe.
  std::shared_ptr<const job::PreparedShard> prepared(const BlobRef& ref,
                                                     const ml::TrainingConfig& rule) {
    Slot& slot = shards_.at(ref);
    const std::lock_guard lock(slot.mutex);
    if (slot.cached != nullptr) {
      return slot.cached;
    }
    auto shard = job::prepare_shard(slot.blob, rule);
    // The first shard is cached whatever its size, because all fits of an ensemble share it.
    if (prepared_bytes_.fetch_add(shard->bytes) < kSampleCacheBytes) {
      slot.cached = shard;
      slot.blob = {};
      release_freed_memory();
    }
    return shard;
  }

 private:
  struct Slot {
    std::mutex mutex;
    Blob blob;
    std::shared_ptr<const job::PreparedShard> cached;
  };
  std::map<BlobRef, Slot> shards_;
  std::atomic<std::uint64_t> prepared_bytes_ = 0;
};

/// Returns a loader of only the shards that validation reads, so that the others can be freed.
BlobLoader validation_loader(const JobSpecification& specification, const BlobLoader& load) {
  std::vector<Blob> blobs;
  for (const BlobRef& ref : specification.training().validation) {
    blobs.push_back(load(ref));
  }
  if (specification.is_ensemble()) {
    blobs.push_back(load(specification.shards.front()));  // For out-of-fold evaluation.
  }
  return loader_of(blobs);
}

class LocalTraining {
 public:
  LocalTraining(TrainingJob training, const LocalOptions& options)
      : specification_(std::make_shared<const JobSpecification>(std::move(training.specification))),
        plan_(specification_->training()),
        options_(options) {
    const BlobLoader load = loader_of(training.blobs);
    job::Definition definition = {specification_, {}};
    for (const BlobRef& ref : specification_->shards) {
      const Blob shard = load(ref);
      shards_.add(shard);
      definition.shard_rows.push_back(formats::view_shard(*shard.bytes).rows);
    }
    validation_ = std::make_shared<evaluation::ValidationRows>(
        specification_, validation_loader(*specification_, load), cache_budget_);
    Blob weights;
    if (plan_.initial_weights) {
      weights = load(*plan_.initial_weights);
      load_warm_start_ = loader_of(std::vector{weights});
    } else if (!plan_.is_ensemble()) {
      weights = job::unhashed_blob(ml::initial_parameter_bytes(plan_.rule));
    }
    job::DurableState state;
    state.apply(job::initial_commit(definition, weights));
    kind_ = job::make_kind(
        definition, state, job::make_validator(validation_), job::WeightDigests::kOmitted);
  }

  LocalResult run() {
    // Threads are more efficient across tasks than within a task.
    const int workers = specification_->shards.size() == 1 ? 1 : std::max(1, options_.threads);
    while (std::ssize(runners_) < workers) {
      runners_.emplace_back(workers == 1 ? options_.threads : 1);
    }
    const std::optional<job::Outcome> outcome =
        execute_locally(*kind_,
                        {.workers = workers,
                         .stop = options_.stop,
                         .load = load_warm_start_,
                         .run_task = std::bind_front(&LocalTraining::run_task, this),
                         .on_commit = std::bind_front(&LocalTraining::committed, this)});
    result_.diverged = outcome && !outcome->succeeded;
    if (result_.outcome.round > 0) {
      evaluate_result();
    }
    return std::move(result_);
  }

 private:
  job::RunResult run_task(TaskKey key,
                          const TaskInput& input,
                          const std::stop_token& stop,
                          int worker) {
    job::TaskResources resources;
    resources.shard = [&] { return shards_.prepared(input.shard, plan_.rule); };
    job::TaskControl control = {.stop = stop};
    if (options_.fit_progress) {
      control.on_progress = [&](const ml::FitProgress& progress) {
        const std::lock_guard lock(callback_mutex_);
        options_.fit_progress(key.shard, progress);
      };
    }
    job::RunResult task =
        runners_[static_cast<std::size_t>(worker)].run(key, input, resources, control);
    // A partly trained member would hurt an ensemble, but is better than no model at all.
    if (task.state == TaskState::kCancelled && task.result.output.bytes != nullptr &&
        key.shard == ml::trial_count(plan_.rule, plan_.portfolio)) {
      task.state = TaskState::kDone;
    }
    return task;
  }

  void committed(const job::Commit& commit) {
    if (!commit.report) {
      return;
    }
    const job::RoundReport& report = *commit.report;
    if (report.validation_error) {
      errors_.push_back(*report.validation_error);
    }
    const bool is_trial = report.round <= ml::trial_count(plan_.rule, plan_.portfolio);
    const std::uint32_t best = commit.summary.best_round;
    if (!is_trial && (best == 0 || best == report.round)) {
      result_.outcome.round = report.round;
      result_.outcome.validation_error = report.validation_error;
      result_.weights = commit.outputs.at(job::kWeightsOutput);
    }
    const TimePoint now = std::chrono::steady_clock::now();
    const std::lock_guard lock(callback_mutex_);
    options_.finished({.round = report.round,
                       .validation_error = report.validation_error,
                       .seconds = to_seconds(now - std::exchange(last_report_, now)),
                       .loss = is_trial ? report.tasks.front().loss : 0,
                       .curve = plan_.is_ensemble() ? report.tasks.front().curve
                                                    : std::vector<ml::EpochMetrics>(),
                       .rounds = commit.summary.rounds,
                       .candidate = report.tasks.front().candidate.value_or(0),
                       .fold = report.tasks.front().fold});
  }

  void evaluate_result() {
    evaluation::Measurement measurement =
        validation_->measurement(result_.outcome.round, result_.weights);
    while (measurement.advance()) {
    }
    result_.outcome.metrics = measurement.scores().metrics();
    result_.outcome.residuals = measurement.validation_residuals();
    result_.warning =
        evaluation::quality_warning(plan_, measurement.scores(), result_.outcome.metrics, errors_);
    result_.parameters = evaluation::parameters_digest(plan_, *result_.weights.bytes);
  }

  const std::shared_ptr<const JobSpecification> specification_;
  const TrainingPlan& plan_;
  const LocalOptions& options_;
  LocalShards shards_;
  BlobLoader load_warm_start_;
  evaluation::ValidationCacheBudget cache_budget_{kSampleCacheBytes};
  std::shared_ptr<evaluation::ValidationRows> validation_;
  std::unique_ptr<job::Kind> kind_;
  std::vector<job::TaskRunner> runners_;  // One per worker.
  std::mutex callback_mutex_;
  TimePoint last_report_ = std::chrono::steady_clock::now();
  std::vector<double> errors_;
  LocalResult result_;
};

}  // namespace

LocalResult train_locally(TrainingJob job, const LocalOptions& options) {
  job.specification.training().quorum = 0;  // One process has no stragglers to leave out.
  LocalTraining training(std::move(job), options);
  return training.run();
}

}  // namespace gradmill::engine
