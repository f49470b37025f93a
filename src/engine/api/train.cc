#include "gradmill/train.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "engine/api/api_access.h"
#include "engine/embed/backbone_source.h"
#include "engine/local/local_training.h"
#include "engine/options/option_scope.h"

namespace gradmill {
namespace {

/// Combines the progress of a job's fits. A job that trains in rounds counts as one fit, and each
/// of its rounds as an epoch.
class ProgressTracker {
 public:
  ProgressTracker(const engine::TrainingJob& job, const TrainOptions& options)
      : plan_(job.specification.training()),
        callback_(options.on_progress),
        fits_(plan_.is_ensemble() ? plan_.rounds : 1),
        fractions_(fits_),
        latest_(fits_) {}

  void fit_advanced(std::uint32_t fit, const ml::FitProgress& progress) {
    if (!progress.curve.empty()) {
      latest_.at(fit) = progress.curve.back();
    }
    report(fit, progress.fraction);
  }

  void round_finished(const engine::LocalRound& round) {
    if (plan_.is_ensemble()) {
      fits_ = round.rounds;
      report(round.round - 1, 1);
      return;
    }
    if (round.validation_error) {
      latest_.front() = {round.round, round.loss, *round.validation_error};
    }
    report(0, static_cast<double>(round.round) / plan_.rounds);
  }

 private:
  void report(std::uint32_t fit, double fraction) {
    fractions_.at(fit) = std::max(fractions_.at(fit), fraction);
    callback_({.fraction = std::accumulate(fractions_.begin(), fractions_.end(), 0.0) / fits_,
               .fit = fit,
               .fits = fits_,
               .epoch = latest_[fit].epoch,
               .training_loss = latest_[fit].training_loss,
               .validation_error = latest_[fit].validation_error});
  }

  const TrainingPlan& plan_;
  const std::function<void(const TrainProgress&)>& callback_;
  std::uint32_t fits_;             // Shrinks to the exact count once the last stage starts.
  std::vector<double> fractions_;  // By fit, like `latest_`.
  std::vector<ml::EpochMetrics> latest_;
};

TrainResult train_in_process(engine::TrainingInput input,
                             const TrainOptions& options,
                             const RunOptions& run) {
  engine::check_scope(options.values, engine::scope::kCluster, false);
  engine::LocalOptions local;
  local.threads = engine::thread_count(run);
  local.stop = run.stop;
  Blob backbone;
  engine::TrainingJob job =
      engine::plan_training(std::move(input), options, [&](const std::string& source) {
        backbone = engine::local_backbone(source, {.stop = run.stop});
        return engine::local_extractor(backbone, {local.threads, run.stop});
      });
  ProgressTracker tracker(job, options);
  if (options.on_progress) {
    local.finished = std::bind_front(&ProgressTracker::round_finished, &tracker);
    local.fit_progress = std::bind_front(&ProgressTracker::fit_advanced, &tracker);
  }
  const engine::LocalResult result =
      engine::train_locally({job.specification, std::exchange(job.blobs, {}), {}}, local);
  if (result.diverged) {
    throw Error(ErrorCode::kFailed,
                "training diverged: the loss is not finite; try a smaller learning_rate");
  }
  if (result.outcome.round == 0) {
    throw Error(ErrorCode::kCancelled, "training stopped before producing a model");
  }
  TrainResult trained = engine::make_train_result(std::move(job), result, backbone.bytes);
  trained.interrupted = run.stop.stop_requested();
  return trained;
}

}  // namespace

TrainResult engine::make_train_result(TrainingJob job,
                                      const LocalResult& result,
                                      const SharedBytes& backbone) {
  if (!result.warning.empty()) {
    job.schema.warnings.push_back(decode_diagnostic(result.warning));
  }
  formats::ModelFile file =
      evaluation::trained_model(job.specification, result.outcome, *result.weights.bytes);
  if (backbone != nullptr) {
    formats::attach_backbone(file,
                             formats::decode_model(backbone, "the backbone"),
                             job.specification.training().table.text_columns);
  }
  return {.model = ApiAccess::make_model(std::move(file), "the model"),
          .notes = std::move(job.schema.notes),
          .warnings = std::move(job.schema.warnings)};
}

TrainResult train(Dataset data, const TrainOptions& options, const RunOptions& run) {
  return train_in_process(std::move(data), options, run);
}

TrainResult train_images(std::span<const InputItem> images,
                         const TrainOptions& options,
                         const RunOptions& run) {
  return train_in_process(images, options, run);
}

}  // namespace gradmill
