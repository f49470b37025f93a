// The methods of Client that train.
#include <memory>
#include <utility>

#include "client/api/remote_job.h"
#include "client/api/session.h"
#include "client/files/cluster_extractor.h"
#include "engine/api/api_access.h"
#include "gradmill/client.h"
#include "model/evaluation/measurement.h"

namespace gradmill {
namespace {

TrainProgress to_train_progress(const TrainingPlan& plan, const wire::JobStatus& status) {
  TrainProgress progress = {
      .fraction = status.progress,
      .fits = plan.is_ensemble() ? static_cast<std::uint32_t>(status.rounds) : 1};
  for (const wire::FitStatus& fit : status.fits) {
    if (!fit.curve.empty()) {
      progress.fit = static_cast<std::uint32_t>(fit.fit - 1);
      progress.epoch = static_cast<std::uint32_t>(fit.curve.back().epoch);
      progress.training_loss = fit.curve.back().training_loss;
      progress.validation_error = fit.curve.back().validation_error;
    }
  }
  return progress;
}

/// Computes metrics and diagnostics, which the coordinator does only for models that it registers.
engine::LocalResult evaluate_remote_result(const engine::TrainingJob& job,
                                           const client::RemoteResult& remote,
                                           const std::stop_token& stop) {
  const TrainingPlan& plan = job.specification.training();
  const wire::JobStatus& status = remote.status;
  const std::int32_t round = status.best_round > 0 ? status.best_round : status.round;
  if ((!plan.records_fits && remote.weights.ref.bytes != ml::weight_bytes(plan.rule)) ||
      round < 1 || std::cmp_greater(round, plan.rounds)) {
    throw client::mismatched_response();
  }
  engine::LocalResult result;
  result.weights = remote.weights;
  result.parameters = evaluation::parameters_digest(plan, *remote.weights.bytes);
  result.outcome.round = static_cast<std::uint32_t>(round);
  std::vector<double> errors;
  for (const wire::RoundReport& report : status.finished) {
    if (report.__isset.validation_error) {
      errors.push_back(report.validation_error);
      if (report.round == round) {
        result.outcome.validation_error = report.validation_error;
      }
    }
  }
  evaluation::Measurement measurement(std::make_shared<const JobSpecification>(job.specification),
                                      loader_of(job.blobs),
                                      result.outcome.round,
                                      result.weights);
  while (measurement.advance()) {
    if (stop.stop_requested()) {
      throw Error(ErrorCode::kCancelled, "the evaluation of the model was cancelled");
    }
  }
  result.outcome.metrics = measurement.scores().metrics();
  result.outcome.residuals = measurement.validation_residuals();
  result.warning =
      evaluation::quality_warning(plan, measurement.scores(), result.outcome.metrics, errors);
  return result;
}

TrainResult train_through_coordinator(const ClientOptions& cluster,
                                      const std::stop_token& stop,
                                      engine::TrainingInput input,
                                      const TrainOptions& options) {
  SharedBytes backbone;
  // Planning is slow, so connecting first also reports an unreachable cluster early.
  engine::TrainingJob planned =
      client::Session(cluster).run(stop, [&](client::CoordinatorClient& link) {
        return engine::plan_training(std::move(input), options, [&](const std::string& source) {
          engine::FeatureExtractor extractor =
              client::cluster_extractor(link, source, cluster.nodes, {.stop = stop});
          backbone = link.get_blob(extractor.file).bytes;
          return extractor;
        });
      });
  const client::RemoteResult remote = client::run_remote_job(
      cluster, stop, planned.specification, planned.blobs, [&](const wire::JobStatus& status) {
        if (options.on_progress) {
          options.on_progress(to_train_progress(planned.specification.training(), status));
        }
      });
  const engine::LocalResult result = evaluate_remote_result(planned, remote, stop);
  return engine::make_train_result(std::move(planned), result, backbone);
}

}  // namespace

TrainResult Client::train(Dataset data, const TrainOptions& options) const {
  return train_through_coordinator(options_, stop_, std::move(data), options);
}

TrainResult Client::train_images(std::span<const InputItem> images,
                                 const TrainOptions& options) const {
  return train_through_coordinator(options_, stop_, images, options);
}

std::string Client::fit_network(NetworkTask task,
                                const std::function<void(double)>& on_progress) const {
  const Blob data = make_blob(std::move(task.data));
  const Blob fit = make_blob(std::move(task.fit));
  const JobSpecification specification = {NetworkPlan{fit.ref}, {data.ref}};
  const client::RemoteResult remote = client::run_remote_job(
      options_, stop_, specification, {data, fit}, [&](const wire::JobStatus& status) {
        if (on_progress) {
          on_progress(status.progress);
        }
      });
  return std::string(*remote.weights.bytes);
}

}  // namespace gradmill
