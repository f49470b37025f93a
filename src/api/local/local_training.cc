#include "api/local/local_training.h"

#include <algorithm>
#include <atomic>
#include <map>
#include <mutex>

#include "api/local/local_executor.h"
#include "base/freed_memory.h"
#include "base/memory_limit.h"
#include "job/execution/kinds.h"
#include "job/progress_meter.h"
#include "model/evaluation/interval_calibration.h"
#include "model/evaluation/totals.h"
#include "model/evaluation/validation_rows.h"
#include "model/model.h"
#include "model/pretrained/runtime.h"
#include "pipeline/preparer.h"
#include "protocol/job_status.h"
#include "table/profile/table_codec.h"

namespace gradmill::pipeline {
namespace {

std::int64_t concurrent_tasks_max(const JobSpecification& job) {
  const bool is_one_fit = job.ensemble() != nullptr && job.ensemble()->portfolio.folds() == 1;
  const bool has_one_task = job.rounds() != nullptr && job.shards.size() == 1;
  return is_one_fit || has_one_task ? std::ssize(job.shards) : INT64_MAX;
}

/// Takes the place of a cluster's store. Thread-safe.
class LocalBlobs {
 public:
  explicit LocalBlobs(BlobLoader deferred) : deferred_(std::move(deferred)) {}

  void put(const Blob& blob) {
    const std::lock_guard lock(mutex_);
    blobs_[blob.ref] = blob.bytes;
  }
  void erase(const BlobRef& ref) {
    const std::lock_guard lock(mutex_);
    blobs_.erase(ref);
  }
  Blob get(const BlobRef& ref) {
    if (const std::lock_guard lock(mutex_); blobs_.contains(ref)) {
      return {ref, blobs_.at(ref)};
    }
    return deferred_(ref);
  }

 private:
  const BlobLoader deferred_;
  std::mutex mutex_;
  std::map<BlobRef, SharedBytes> blobs_;
};

class LocalTraining {
 public:
  LocalTraining(TrainingJob& training, const LocalOptions& options)
      : options_(options), blobs_(training.deferred_blobs) {
    for (const Blob& blob : std::exchange(training.blobs, {})) {
      blobs_.put(blob);
    }
  }

  job::AssembledModel run(JobSpecification specification, table::Schema schema) {
    if (auto* const source = std::get_if<SourcePlan>(&specification.plan)) {
      if (source->trains_network) {
        source->runtime = model::finetune_runtime();
      } else if (source->backbone) {
        source->runtime = model::pretrained_runtime();
        backbone_ = model::load_served_model(load_(*source->backbone).bytes);
      }
      begin({std::make_shared<const JobSpecification>(std::move(specification)), {}});
      execute();
      backbone_.reset();  // Ends its worker processes.
      require_progress(definition_.specification->is_training());
      schema = table::decode_schema(
          *load_(definition_.specification->training().table.schema.value()).bytes);
    } else {
      begin(define_planned_job(std::move(specification), load_));
    }
    options_.on_planned(*definition_.specification, schema);
    options_.on_commit({state_.summary});
    execute();
    const job::TrainingOutputs outputs("", definition_, state_, reports_);
    require_progress(outputs.has_model());
    job::AssembledModel model = job::assemble_model(outputs, load_);
    report_progress(/*has_succeeded=*/!options_.stop.stop_requested());
    return model;
  }

 private:
  struct CachedShard {
    std::mutex mutex;
    std::shared_ptr<const job::PreparedShard> rows;
    bool can_be_prepared_again = false;
    std::uint64_t last_use = 0;  // Guarded by shards_mutex_.
  };

  static void require_progress(bool condition) {
    if (!condition) {
      throw Error(ErrorCode::kCancelled, "training stopped before producing a model");
    }
  }

  void begin(job::Definition definition) {
    definition_ = std::move(definition);
    state_.apply(job::initial_commit(definition_, load_));
  }

  /// Runs the kind of the current definition until it ends, has a successor or is stopped.
  void execute() {
    const JobSpecification& specification = *definition_.specification;
    const auto store = [this](const Blob& blob) {
      blobs_.put(blob);
      return nullptr;
    };
    const std::unique_ptr<job::Kind> kind =
        job::make_kind(definition_,
                       state_,
                       {job::make_validator(definition_, load_, validation_budget_),
                        make_preparer(options_.embedding_cache, store),
                        job::WeightDigests::kOmitted});
    // Threads are more efficient across tasks than within a task.
    const int threads = std::max(1, options_.threads);
    const int workers =
        static_cast<int>(std::min<std::int64_t>(threads, concurrent_tasks_max(specification)));
    for (runners_.clear(); std::ssize(runners_) < workers;) {
      runners_.emplace_back(threads / workers);
    }
    meter_.start(definition_, state_.summary, TimePoint::clock::now());
    const std::optional<job::Outcome> outcome =
        execute_locally(*kind,
                        {.workers = workers,
                         .stop = options_.stop,
                         .load = load_,
                         .run_task = std::bind_front(&LocalTraining::run_task, this),
                         .on_commit = std::bind_front(&LocalTraining::committed, this),
                         .on_fit_progress = options_.on_fit_progress,
                         .on_progress = std::bind_front(&LocalTraining::advanced, this)});
    if (outcome && !outcome->succeeded) {
      throw job_error(outcome->reason, outcome->message);
    }
  }

  /// Returns whether a shard's blob is needed even after it has been converted for `key`.
  [[nodiscard]] bool is_needed_later(const BlobRef& shard, const std::string& key) const {
    const JobSpecification& specification = *definition_.specification;
    const EnsemblePlan* const ensemble = specification.ensemble();
    // The model is balanced, and the importance of a table's columns measured, on the first shard.
    if (const TrainingPlan& plan = specification.training();
        (evaluation::balances_totals(specification) ||
         (plan.validation.empty() && !plan.table.encoder.empty())) &&
        shard == specification.shards.front()) {
      return true;
    }
    const auto has_other_key = [&](const ml::LearnerPtr& learner) {
      // Statistics and memos are prepared for each fold.
      const auto rounds = specification.shards.size() > 1 ? learner->in_rounds() : nullptr;
      return learner->data_key() != key || learner->cross_inputs() > 0 ||
             (rounds != nullptr && rounds->memo_bytes(1, 0) > 0);
    };
    return std::ranges::count(specification.training().validation, shard) > 0 ||
           std::ranges::count(evaluation::calibration_shards(specification), shard) > 0 ||
           (ensemble != nullptr &&
            std::ranges::any_of(ensemble->portfolio.candidates, has_other_key));
  }

  /// Releases what finished fits have left. Running fits use their shards in every cycle.
  void evict_idle_shards(const CachedShard& locked) {
    constexpr std::uint64_t kIdleCycles = 4;
    const std::lock_guard lock(shards_mutex_);
    for (auto& [key, cached] : shards_) {
      if (&cached == &locked || cached.last_use + kIdleCycles * shards_.size() > shard_uses_) {
        continue;
      }
      if (const std::unique_lock idle(cached.mutex, std::try_to_lock);
          idle && cached.rows != nullptr && cached.can_be_prepared_again) {
        prepared_bytes_ -= std::exchange(cached.rows, nullptr)->bytes;
      }
    }
  }

  /// Rounds scan the shards cyclically, so a full cache keeps its shards instead of the latest.
  std::shared_ptr<const job::PreparedShard> prepared_shard(const TaskInput& input) {
    const std::string key = job::prepared_shard_key(input);
    std::unique_lock lock(shards_mutex_);
    CachedShard& cached = shards_[{input.shard, key}];
    cached.last_use = ++shard_uses_;
    lock.unlock();
    const std::lock_guard converting(cached.mutex);
    if (cached.rows != nullptr) {
      return cached.rows;
    }
    evict_idle_shards(cached);
    auto rows = job::prepare_shard(load_(input.shard), input);
    // The first shard is cached whatever its size, because all fits of an ensemble share it.
    if (prepared_bytes_.fetch_add(rows->bytes) >= sample_cache_bytes_) {
      prepared_bytes_ -= rows->bytes;
      return rows;
    }
    cached.rows = rows;
    cached.can_be_prepared_again = is_needed_later(input.shard, key);
    if (!cached.can_be_prepared_again) {
      blobs_.erase(input.shard);
      release_freed_memory();
    }
    return rows;
  }

  job::RunResult run_task(TaskKey key,
                          const TaskInput& input,
                          job::TaskControl control,
                          int worker) {
    job::TaskResources resources;
    resources.shard = [&] { return prepared_shard(input); };
    resources.model = [this] { return backbone_; };
    control.wants_partial_result = true;
    job::RunResult task =
        runners_[static_cast<std::size_t>(worker)].run(key, input, resources, control);
    // A partly trained member would hurt an ensemble, but is better than no model at all.
    if (task.state == TaskState::kCancelled && task.result.output.bytes != nullptr &&
        input.learner != nullptr && key.index == 0) {
      task.state = TaskState::kDone;
    }
    return task;
  }

  void advanced(const job::Progress& work) {
    meter_.update(work, false, TimePoint::clock::now());
    report_progress(false);
  }

  void report_progress(bool has_succeeded) const {
    if (options_.on_progress) {
      options_.on_progress(meter_.read(definition_, state_.summary, has_succeeded));
    }
  }

  void committed(const job::Commit& commit) {
    // A round's weights have no digest, so they replace those of the round before.
    for (const auto& [key, output] : commit.outputs) {
      blobs_.put(output);
    }
    state_.apply(commit);
    if (commit.successor) {
      definition_ = commit.successor->definition;
      return;
    }
    if (commit.report) {
      reports_.emplace_back(*commit.report).tasks = std::vector<job::TaskReport>();
    }
    options_.on_commit(commit);
  }

  const LocalOptions& options_;
  LocalBlobs blobs_;
  const BlobLoader load_ = std::bind_front(&LocalBlobs::get, &blobs_);
  job::Definition definition_;
  job::DurableState state_;
  std::vector<job::RoundReport> reports_;
  job::ProgressMeter meter_;

  std::shared_ptr<const model::Model> backbone_;
  std::vector<job::TaskRunner> runners_;  // One per worker.
  // For rows in kernel layout. Training and validation each have their own budget.
  const std::uint64_t sample_cache_bytes_ = usable_memory() / 4;
  evaluation::ValidationCacheBudget validation_budget_{sample_cache_bytes_ / 2};
  std::mutex shards_mutex_;
  std::map<std::pair<BlobRef, std::string>, CachedShard>
      shards_;  // By shard and job::prepared_shard_key().
  std::uint64_t shard_uses_ = 0;
  std::atomic<std::uint64_t> prepared_bytes_ = 0;
};

}  // namespace

job::AssembledModel train_locally(TrainingJob job, const LocalOptions& options) {
  return LocalTraining(job, options).run(std::move(job.specification), std::move(job.schema));
}

}  // namespace gradmill::pipeline
