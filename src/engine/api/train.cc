#include "gradmill/train.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "engine/api/api_access.h"
#include "engine/embed/backbone_source.h"
#include "engine/local/local_training.h"
#include "engine/options/option_scope.h"
#include "protocol/leaderboard_codec.h"

namespace gradmill {
namespace {

/// Combines the progress of a job's fits. A job that trains in rounds counts as one fit, and each
/// of its rounds as an epoch.
class ProgressTracker {
 public:
  explicit ProgressTracker(const TrainOptions& options) : callback_(options.on_progress) {}

  void fit_advanced(std::uint32_t fit, const ml::FitProgress& progress) {
    if (fit >= fits_) {
      return;  // A speculative fit that the job does not need.
    }
    if (!progress.curve.empty()) {
      latest_.at(fit) = progress.curve.back();
    }
    report(fit, progress.fraction);
  }

  void committed(const job::Commit& commit) {
    const job::Summary& summary = commit.summary;
    const bool is_ensemble = summary.kind != "training";
    fits_ = is_ensemble ? summary.rounds : 1;
    fractions_.resize(fits_);
    latest_.resize(fits_);
    if (commit.report && is_ensemble) {
      report(summary.round - 1, 1);
    } else if (commit.report) {
      if (const std::optional<double> error = commit.report->validation_error) {
        latest_.front() = {summary.round, 0, *error};
      }
      report(0, static_cast<double>(summary.round) / summary.rounds);
    }
  }

 private:
  void report(std::uint32_t fit, double fraction) {
    fractions_.at(fit) = std::max(fractions_.at(fit), fraction);
    done_ = std::max(done_, std::accumulate(fractions_.begin(), fractions_.end(), 0.0) / fits_);
    callback_({.fraction = done_,
               .fit = fit,
               .fits = fits_,
               .epoch = latest_[fit].epoch,
               .training_loss = latest_[fit].training_loss,
               .validation_error = latest_[fit].validation_error});
  }

  const std::function<void(const TrainProgress&)>& callback_;
  std::uint32_t fits_ = 1;         // Shrinks to the exact count once the last stage starts.
  std::vector<double> fractions_;  // By fit, like `latest_`.
  std::vector<ml::EpochMetrics> latest_;
  double done_ = 0;
};

TrainResult train_in_process(engine::TrainingInput input,
                             const TrainOptions& options,
                             const RunOptions& run) {
  engine::check_scope(options.values, engine::scope::kCluster, false);
  engine::LocalOptions local;
  local.threads = engine::thread_count(run);
  local.stop = run.stop;
  table::Schema schema;
  local.on_planned = [&](const JobSpecification& /*planned*/, const table::Schema& inferred) {
    schema = inferred;
  };
  ProgressTracker tracker(options);
  std::vector<ml::EpochMetrics> curve;
  local.on_commit = [&](const job::Commit& commit) {
    if (commit.report && !commit.report->tasks.empty()) {
      curve = commit.report->tasks.front().curve;
    }
    if (options.on_progress) {
      tracker.committed(commit);
    }
  };
  if (options.on_progress) {
    local.on_fit_progress = std::bind_front(&ProgressTracker::fit_advanced, &tracker);
  }
  engine::Resolvers resolvers;
  resolvers.threads = local.threads;
  resolvers.backbone = [&](const std::string& source) {
    return engine::local_backbone(source, {.stop = run.stop});
  };
  engine::TrainingOptions parsed = engine::parse_training_options(options.values);
  parsed.stop = run.stop;
  parsed.slots = static_cast<std::uint64_t>(local.threads);
  job::AssembledModel result = engine::train_locally(
      engine::create_training_job(std::move(input), parsed, resolvers), local);
  TrainResult trained =
      engine::make_train_result(engine::ApiAccess::make_model(std::move(result.file), "the model"),
                                std::move(schema),
                                decode_diagnostic(result.quality_warning));
  for (const ml::EpochMetrics& point : curve) {
    engine::add_to_history(point, trained);
  }
  trained.leaderboard = decode_leaderboard(result.leaderboard);
  trained.interrupted = run.stop.stop_requested();
  return trained;
}

}  // namespace

void engine::add_to_history(const ml::EpochMetrics& point, TrainResult& result) {
  if (point.training_error && point.validation_loss) {
    result.history["training_loss"].push_back(point.training_loss);
    result.history["training_accuracy"].push_back(1 - *point.training_error);
    result.history["validation_loss"].push_back(*point.validation_loss);
    result.history["validation_accuracy"].push_back(1 - point.validation_error);
  }
}

TrainResult engine::make_train_result(Model trained,
                                      table::Schema schema,
                                      const Diagnostic& quality_warning) {
  if (!quality_warning.message.empty()) {
    schema.warnings.push_back(quality_warning);
  }
  return {.model = std::move(trained),
          .notes = std::move(schema.notes),
          .warnings = std::move(schema.warnings)};
}

TrainResult train(Dataset data, const TrainOptions& options, const RunOptions& run) {
  return train_in_process(engine::training_input(std::move(data), options), options, run);
}

TrainResult train_images(std::span<const InputItem> images,
                         const TrainOptions& options,
                         const RunOptions& run) {
  return train_in_process(engine::training_input(images, options), options, run);
}

}  // namespace gradmill
