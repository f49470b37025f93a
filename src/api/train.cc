#include "gradmill/train.h"

#include <utility>

#include "api/api_access.h"
#include "api/composition.h"
#include "api/local/local_training.h"
#include "api/local/own_buckets.h"
#include "api/training_files.h"
#include "pipeline/embed/backbone_source.h"
#include "pipeline/options/option_scope.h"
#include "protocol/leaderboard_codec.h"

namespace gradmill {
namespace {

TrainResult train_in_process(pipeline::TrainingInput input,
                             const TrainOptions& options,
                             const RunOptions& run) {
  pipeline::register_engine();
  pipeline::LocalOptions local;
  local.threads = pipeline::thread_count(run);
  local.stop = run.stop;
  table::Schema schema;
  local.on_planned = [&](const JobSpecification& /*planned*/, const table::Schema& inferred) {
    schema = inferred;
  };
  TrainProgress latest;
  std::vector<ml::EpochMetrics> curve;
  local.on_commit = [&](const job::Commit& commit) {
    if (commit.report && !commit.report->tasks.empty()) {
      curve = commit.report->tasks.front().curve;
    }
    const bool has_fits = commit.summary.kind != "training";
    latest.fits = has_fits ? commit.summary.rounds : 1;
    if (!has_fits && commit.report && commit.report->validation_error) {
      pipeline::set_latest_epoch(
          latest, 0, {commit.report->round, 0, *commit.report->validation_error});
    }
  };
  if (options.on_progress) {
    local.on_fit_progress = [&](std::uint32_t fit, const ml::FitProgress& progress) {
      pipeline::set_latest_epoch(
          latest, fit, progress.curve.empty() ? ml::EpochMetrics() : progress.curve.back());
    };
    local.on_progress =
        [&, show = pipeline::without_exceptions(options.on_progress)](const JobProgress& progress) {
          static_cast<JobProgress&>(latest) = progress;
          show(latest);
        };
  }
  pipeline::Resolvers resolvers;
  resolvers.threads = local.threads;
  resolvers.buckets = pipeline::own_buckets();
  resolvers.backbone = [&](const std::string& source) {
    return pipeline::local_backbone(source, {.stop = run.stop});
  };
  pipeline::TrainingOptions parsed = pipeline::parse_training_options(options.values);
  parsed.stop = run.stop;
  parsed.slots = static_cast<std::uint64_t>(local.threads);
  job::AssembledModel result = pipeline::train_locally(
      pipeline::create_training_job(std::move(input), parsed, resolvers), local);
  TrainResult trained = pipeline::make_train_result(
      pipeline::ApiAccess::make_model(std::move(result.file), "the model"),
      std::move(schema),
      decode_diagnostic(result.quality_warning));
  for (const ml::EpochMetrics& point : curve) {
    pipeline::add_to_history(point, trained);
  }
  trained.leaderboard = decode_leaderboard(result.leaderboard);
  trained.interrupted = run.stop.stop_requested();
  return trained;
}

}  // namespace

void pipeline::set_latest_epoch(TrainProgress& to,
                                std::uint32_t fit,
                                const ml::EpochMetrics& point) {
  to.fit = fit;
  to.epoch = point.epoch;
  to.training_loss = point.training_loss;
  to.validation_error = point.validation_error;
}

pipeline::ProgressCallback pipeline::without_exceptions(ProgressCallback callback) {
  return [callback = std::move(callback)](const TrainProgress& progress) mutable {
    try {
      if (callback) {
        callback(progress);
      }
    } catch (...) {
      callback = nullptr;
    }
  };
}

void pipeline::add_to_history(const ml::EpochMetrics& point, TrainResult& result) {
  if (point.training_error && point.validation_loss) {
    result.history["training_loss"].push_back(point.training_loss);
    result.history["training_accuracy"].push_back(1 - *point.training_error);
    result.history["validation_loss"].push_back(*point.validation_loss);
    result.history["validation_accuracy"].push_back(1 - point.validation_error);
  }
}

TrainResult pipeline::make_train_result(Model trained,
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
  return train_in_process(pipeline::training_input(std::move(data), options), options, run);
}

TrainResult train_on_files(const std::string& path,
                           const std::string& validation,
                           const TrainOptions& options,
                           const RunOptions& run) {
  const pipeline::TrainingFiles files(path, validation, options, run.stop);
  return train_in_process(files.paths, options, run);
}

TrainResult train_images(std::span<const InputItem> images,
                         const TrainOptions& options,
                         const RunOptions& run) {
  return train_in_process(pipeline::training_input(images, options), options, run);
}

}  // namespace gradmill
