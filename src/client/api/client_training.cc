// The methods of Client that train.
#include <memory>
#include <utility>

#include "client/api/remote_job.h"
#include "client/api/session.h"
#include "client/files/cluster_training.h"
#include "client/link/lookups.h"
#include "engine/api/api_access.h"
#include "gradmill/client.h"
#include "wire/diagnostic_convert.h"
#include "wire/leaderboard_convert.h"
#include "wire/node_slots.h"
#include "wire/task_convert.h"

namespace gradmill {
namespace {

TrainProgress to_train_progress(const wire::JobStatus& status, double fraction) {
  TrainProgress progress = {
      .fraction = fraction,
      .fits = status.kind != "training" ? static_cast<std::uint32_t>(status.rounds) : 1};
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

TrainResult train_through_coordinator(const ClientOptions& cluster,
                                      const std::stop_token& stop,
                                      engine::TrainingInput input,
                                      const TrainOptions& options) {
  engine::TrainingOptions parsed = engine::parse_training_options(options.values);
  parsed.stop = stop;
  // Planning is slow, so connecting first also reports an unreachable cluster early.
  const engine::TrainingJob job =
      client::Session(cluster).run(stop, [&](client::CoordinatorClient& link) {
        if (parsed.budget.count() > 0) {
          parsed.slots = wire::usable_slots(client::find_nodes(link), cluster.nodes);
        }
        return engine::create_training_job(
            std::move(input),
            parsed,
            client::cluster_resolvers(link, {.stop = stop}, cluster.nodes));
      });
  double fraction = 0;
  const client::RemoteResult remote =
      client::run_remote_job(cluster, stop, job, [&](const wire::JobStatus& status) {
        if (options.on_progress) {
          fraction = status.stage == "fitting" ? std::max(fraction, status.progress) : 0;
          options.on_progress(to_train_progress(status, fraction));
        }
      });
  TrainResult trained =
      engine::make_train_result(engine::ApiAccess::make_model(remote.output.bytes, "the model"),
                                remote.schema,
                                wire::from_wire(remote.status.quality_warning));
  trained.leaderboard = wire::from_wire(remote.status.leaderboard);
  for (const wire::RoundReport& fit : remote.status.finished) {
    for (const wire::EpochMetrics& point : fit.tasks.at(0).curve) {
      engine::add_to_history(wire::epoch_from(point), trained);
    }
  }
  return trained;
}

}  // namespace

TrainResult Client::train(Dataset data, const TrainOptions& options) const {
  return train_through_coordinator(
      options_, stop_, engine::training_input(std::move(data), options), options);
}

TrainResult Client::train_images(std::span<const InputItem> images,
                                 const TrainOptions& options) const {
  return train_through_coordinator(
      options_, stop_, engine::training_input(images, options), options);
}

std::string Client::fit_network(NetworkTask task,
                                const std::function<void(double)>& on_progress) const {
  const Blob data = make_blob(std::move(task.data));
  const Blob fit = make_blob(std::move(task.fit));
  const JobSpecification specification = {NetworkPlan{fit.ref}, {data.ref}};
  const client::RemoteResult remote = client::run_remote_job(
      options_, stop_, {specification, {data, fit}}, [&](const wire::JobStatus& status) {
        if (on_progress) {
          on_progress(status.progress);
        }
      });
  return std::string(*remote.output.bytes);
}

}  // namespace gradmill
