#include "coordinator/service/job_results.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "coordinator/service/model_building.h"
#include "coordinator/service/status_report.h"
#include "wire/wire_convert.h"

namespace gradmill::coordinator {

namespace {

std::optional<BlobRef> model_output(const Job& job) {
  const auto found = job.durable.outputs.find(job::kModelOutput);
  return found == job.durable.outputs.end() ? std::nullopt : std::optional(found->second);
}

bool has_result(const Job& job, const BlobRef& ref) {
  return model_output(job) == ref || result_weights(job) == ref;
}

}  // namespace

job::TrainingOutputs JobResults::outputs(const std::string& id) {
  std::unique_lock lock = scheduler_.lock();
  const Job& job = scheduler_.job_at(id);
  job::TrainingOutputs trained(id, job.definition, job.durable, {});
  lock.unlock();
  for (const RoundReport& report : store_.rounds(id, std::max(trained.round, 1U) - 1, 1, false)) {
    if (report.validation_error) {
      trained.errors[report.round] = *report.validation_error;
    }
  }
  return trained;
}

wire::JobModelResponse JobResults::model(const std::string& id) {
  std::unique_lock lock = scheduler_.lock();
  std::optional<BlobRef> file = model_output(scheduler_.job_at(id));
  lock.unlock();
  const job::TrainingOutputs trained = outputs(id);
  const auto publish = [&](const formats::ModelFile& part) {
    const Blob blob = model_blob(part);
    partial_models_.put(
        blob.ref, std::make_shared<const Blob>(blob), blob.ref.bytes, trained.specification);
    return blob.ref;
  };
  if (!file) {
    file = publish(job::unevaluated_model(trained, std::bind_front(&BlobRepository::get, &blobs_)));
  } else if (!durable_registry_.has_file(*file) && !blobs_.find(*file)) {
    throw Error(ErrorCode::kNotFound,
                "the model of job '" + id +
                    "' is no longer stored; gc removes it once its version is deleted");
  }
  wire::JobModelResponse response;
  response.file = wire::to_wire(*file);
  response.round = static_cast<std::int32_t>(trained.round);
  if (const std::optional<double> error = trained.validation_error()) {
    response.__set_validation_error(*error);
  }
  if (const TableOrigin& table = trained.specification->training().table; table.backbone) {
    formats::ModelFile head = formats::decode_model(get_blob(*file).bytes, "the job's model");
    formats::detach_backbone(head);
    response.head = wire::to_wire(publish(head));
    response.__set_backbone(wire::to_wire(*table.backbone));
    response.text_columns = table.text_columns;
  }
  return response;
}

Blob JobResults::get_blob(const BlobRef& ref) {
  if (const auto partial = partial_models_.find(ref)) {
    return *partial;
  }
  if (std::optional<Blob> file = durable_registry_.file(ref)) {
    return *std::move(file);
  }
  return blobs_.get(ref);
}

bool JobResults::is_result(const BlobRef& ref) {
  if (durable_registry_.has_file(ref) || partial_models_.find(ref) != nullptr) {
    return true;
  }
  const std::unique_lock lock = scheduler_.lock();
  return std::ranges::any_of(scheduler_->jobs(),
                             [&](const Job* job) { return has_result(*job, ref); });
}

void JobResults::note_taken(const std::string& job) {
  const std::unique_lock lock = scheduler_.lock();
  if (scheduler_->result_taken(job)) {
    journal_.add(0, ResultTaken{job});
  }
}

}  // namespace gradmill::coordinator
