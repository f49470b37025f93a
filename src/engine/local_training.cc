#include "engine/local_training.h"

#include <atomic>
#include <chrono>
#include <cmath>
#include <cstddef>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "base/freed_memory.h"
#include "evaluation/validation_rows.h"
#include "formats/shard_blob.h"
#include "ml/ensemble.h"
#include "ml/parallel.h"
#include "ml/train_shard.h"
#include "ml/trainer.h"

namespace gradmill::engine {
namespace {

/// Memory budget for rows cached in kernel layout; training and validation each have their own.
constexpr std::uint64_t kSampleCacheBytes = std::uint64_t{1} << 30U;

class LocalTraining {
 public:
  LocalTraining(TrainingJob job, const LocalOptions& options)
      : specification_(std::make_shared<const JobSpecification>(std::move(job.specification))),
        plan_(specification_->training()),
        options_(options) {
    const BlobLoader load = loader_of(job.blobs);
    for (const BlobRef& ref : specification_->shards) {
      const Blob blob = load(ref);
      shards_.push_back({blob, formats::view_shard(*blob.bytes).rows, std::nullopt});
    }
    // Only these shards stay loaded, so that the others can be freed once they are decoded.
    std::vector<Blob> evaluated;
    evaluated.reserve(plan_.validation.size() + 1);
    for (const BlobRef& ref : plan_.validation) {
      evaluated.push_back(load(ref));
    }
    if (plan_.is_ensemble()) {
      evaluated.push_back(shards_.front().blob);  // Needed for out-of-fold evaluation.
    }
    validation_ = std::make_shared<evaluation::ValidationRows>(
        specification_, loader_of(evaluated), cache_budget_);
    weights_ = plan_.initial_weights ? std::string(*load(*plan_.initial_weights).bytes)
                                     : ml::initial_parameter_bytes(plan_.rule);
  }

  LocalResult run() {
    plan_.is_ensemble() ? train_members() : train_rounds();
    if (result_.outcome.round > 0) {
      evaluation::Measurement measurement =
          validation_->measurement(result_.outcome.round, result_.weights);
      while (measurement.advance()) {
      }
      result_.outcome.metrics = measurement.scores().metrics();
      result_.warning = evaluation::quality_warning(
          plan_, measurement.scores(), result_.outcome.metrics, errors_);
      result_.weights.ref = {sha256(*result_.weights.bytes), result_.weights.bytes->size()};
    }
    return std::move(result_);
  }

 private:
  /// A training shard. Between rounds, either the blob or the prepared samples are held, not both.
  struct LocalShard {
    Blob blob;
    std::uint32_t rows = 0;
    std::optional<ml::Samples> samples;
  };

  [[nodiscard]] ml::Samples samples(std::size_t n) const {
    return ml::prepare_samples(formats::borrow_shard(*shards_[n].blob.bytes), plan_.rule);
  }

  void train_members() {
    const ml::Samples all = samples(0);
    while (rounds_ < plan_.rounds && !result_.diverged && !options_.stop.stop_requested()) {
      train_rung(all);
    }
  }

  void train_rung(const ml::Samples& all) {
    const std::string start = weights_;
    std::vector<ml::TrainingResult> results(ml::end_of_rung(plan_.rule, rounds_));
    std::mutex mutex;  // Guards `results` and the state that finish_round() updates.
    // Fits start in index order because they are added to the model in that order.
    std::atomic<std::uint32_t> next = rounds_;
    ml::coarse_parallel_for(
        results.size() - rounds_, options_.threads, [&](std::size_t /*task*/, int /*worker*/) {
          const std::uint32_t fit = next++;
          ml::TrainingResult trained =
              ml::train_shard(plan_.rule, all, start, {1, plan_.rounds, fit}, 1, options_.stop);
          const std::lock_guard lock(mutex);
          result_.diverged = result_.diverged || trained.diverged;
          // A partly trained member would hurt an ensemble, but is better than no model at all.
          if (!trained.diverged &&
              (!trained.cancelled || ml::networks_after(plan_.rule, fit + 1) == 1)) {
            results[fit] = std::move(trained);
          }
          while (rounds_ < results.size() && !results[rounds_].delta.empty()) {
            const ml::TrainingResult joined = std::exchange(results[rounds_], {});
            weights_.replace(ml::fit_result_range(plan_.rule, rounds_).offset,
                             joined.delta.size(),
                             joined.delta);
            is_validated(plan_, rounds_ + 1)
                ? finish_round()
                : report_progress(
                      {.round = ++rounds_, .validation_error = {}, .loss = joined.loss});
          }
        });
  }

  ml::TrainingResult train_task(std::size_t n, ml::Trainer& trainer) {
    LocalShard& shard = shards_[n];
    if (!shard.samples) {
      shard.samples = samples(n);
    }
    const ml::TaskPosition position = {rounds_ + 1, plan_.rounds, static_cast<std::uint32_t>(n)};
    ml::TrainingResult result =
        trainer.train(plan_.rule, *shard.samples, weights_, position, options_.stop);
    if ((n + 1) * shard.samples->bytes() > kSampleCacheBytes) {
      shard.samples.reset();
    } else if (shard.blob.bytes != nullptr) {
      shard.blob = {};
      give_back_freed_memory();
    }
    return result;
  }

  void train_rounds() {
    const std::size_t shards = specification_->shards.size();
    std::vector<ml::Trainer> trainers;
    while (std::ssize(trainers) < options_.threads) {
      trainers.emplace_back(shards == 1 ? options_.threads : 1);
    }
    std::vector<ml::TrainingResult> results(shards);
    ml::ServerState server;
    while (rounds_ < plan_.rounds && !result_.diverged &&
           (plan_.early_stop == 0 || rounds_ - result_.outcome.round < plan_.early_stop)) {
      ml::coarse_parallel_for(shards, options_.threads, [&](std::size_t n, int worker) {
        results[n] = train_task(n, trainers[static_cast<std::size_t>(worker)]);
      });
      std::vector<ml::WeightedDelta> deltas;
      for (std::size_t n = 0; n < shards; ++n) {
        if (results[n].cancelled || results[n].diverged) {
          result_.diverged = results[n].diverged;
          return;
        }
        deltas.push_back({results[n].delta, shards_[n].rows});
      }
      weights_ = ml::server_step(
          weights_, deltas, plan_.rule.precision, plan_.server, rounds_ + 1, server);
      finish_round();
    }
  }

  /// Validates the current weights and records them as the result, unless the plan keeps the best
  /// round and an earlier round was better.
  void finish_round() {
    const Blob weights = {{}, share_bytes(weights_)};
    evaluation::Validator validator(rounds_ + 1, weights, validation_);
    while (validator.advance()) {
    }
    const ValidationResult found = validator.result();
    if (!ml::all_finite(weights_, plan_.rule.precision) ||
        !std::isfinite(found.error.value_or(0))) {
      result_.diverged = true;
      return;
    }
    ++rounds_;
    if (found.error) {
      errors_.push_back(*found.error);
    }
    if (!plan_.takes_best_round() || !best_.error || (found.error && found.rank() < best_.rank())) {
      best_ = found;
      result_.outcome.round = rounds_;
      result_.outcome.validation_error = found.error;
      result_.weights = weights;
    }
    report_progress({rounds_, found.error});
  }

  void report_progress(LocalRound round) {
    const auto now = std::chrono::steady_clock::now();
    round.seconds = std::chrono::duration<double>(now - std::exchange(last_round_, now)).count();
    options_.finished(round);
  }

  const std::shared_ptr<const JobSpecification> specification_;
  const TrainingPlan& plan_;
  const LocalOptions& options_;
  std::vector<LocalShard> shards_;
  evaluation::ValidationCacheBudget cache_budget_{kSampleCacheBytes};
  std::shared_ptr<evaluation::ValidationRows> validation_;
  std::string weights_;
  std::uint32_t rounds_ = 0;  // Number of completed rounds.
  std::chrono::steady_clock::time_point last_round_ = std::chrono::steady_clock::now();
  std::vector<double> errors_;
  ValidationResult best_;
  LocalResult result_;
};

}  // namespace

LocalResult train_locally(TrainingJob job, const LocalOptions& options) {
  LocalTraining training(std::move(job), options);
  return training.run();
}

}  // namespace gradmill::engine
