// The methods of Client that train.
#include <memory>
#include <utility>

#include "api/api_access.h"
#include "api/training_files.h"
#include "client/sdk/api/remote_job.h"
#include "client/sdk/api/session.h"
#include "client/sdk/files/cluster_training.h"
#include "client/sdk/link/lookups.h"
#include "gradmill/client.h"
#include "wire/diagnostic_convert.h"
#include "wire/leaderboard_convert.h"
#include "wire/node_slots.h"
#include "wire/status_convert.h"
#include "wire/task_convert.h"

namespace gradmill {
namespace {

client::StatusCallback status_reporter(const pipeline::ProgressCallback& on_progress) {
  return [show = pipeline::without_exceptions(on_progress)](const wire::JobStatus& status) {
    TrainProgress progress = {wire::progress_from(status)};
    progress.fits = status.kind != "training" ? static_cast<std::uint32_t>(status.rounds) : 1;
    for (const wire::FitStatus& fit : status.fits) {
      if (!fit.curve.empty()) {
        pipeline::set_latest_epoch(
            progress, static_cast<std::uint32_t>(fit.fit - 1), wire::epoch_from(fit.curve.back()));
      }
    }
    show(progress);
  };
}

TrainResult train_through_coordinator(const ClientOptions& cluster,
                                      const std::stop_token& stop,
                                      pipeline::TrainingInput input,
                                      const TrainOptions& options,
                                      const std::string& path = "") {
  pipeline::TrainingOptions parsed = pipeline::parse_training_options(options.values);
  parsed.stop = stop;
  RunInfo run = {cluster.run_name, cluster.tags, cluster.note};
  run.record_training(path, parsed.values);
  // Planning is slow, so connecting first also reports an unreachable cluster early.
  const pipeline::TrainingJob job =
      client::Session(cluster).run(stop, [&](client::CoordinatorClient& link) {
        if (parsed.budget.count() > 0) {
          parsed.slots = wire::usable_slots(client::find_nodes(link), cluster.nodes);
        }
        return pipeline::create_training_job(
            std::move(input),
            parsed,
            client::cluster_resolvers(link, {.stop = stop}, cluster.nodes));
      });
  const client::RemoteResult remote =
      client::run_remote_job(cluster, stop, job, run, status_reporter(options.on_progress));
  TrainResult trained =
      pipeline::make_train_result(pipeline::ApiAccess::make_model(remote.output.bytes, "the model"),
                                  remote.schema,
                                  wire::from_wire(remote.status.quality_warning));
  trained.leaderboard = wire::from_wire(remote.status.leaderboard);
  for (const wire::RoundReport& fit : remote.status.finished) {
    for (const wire::EpochMetrics& point : fit.tasks.at(0).curve) {
      pipeline::add_to_history(wire::epoch_from(point), trained);
    }
  }
  return trained;
}

}  // namespace

TrainResult Client::train(Dataset data, const TrainOptions& options) const {
  return train_through_coordinator(
      options_, stop_, pipeline::training_input(std::move(data), options), options);
}

TrainResult Client::train_on_files(const std::string& path,
                                   const std::string& validation,
                                   const TrainOptions& options) const {
  const pipeline::TrainingFiles files(path, validation, options, stop_);
  return train_through_coordinator(options_, stop_, files.paths, options, path);
}

TrainResult Client::train_images(std::span<const InputItem> images,
                                 const TrainOptions& options) const {
  return train_through_coordinator(
      options_, stop_, pipeline::training_input(images, options), options);
}

}  // namespace gradmill
