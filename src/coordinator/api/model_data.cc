#include "coordinator/api/model_data.h"

#include <algorithm>

#include "model/bad_rows.h"
#include "model/evaluation/measurement.h"
#include "model/formats/shard_blob.h"
#include "wire/job_convert.h"

namespace gradmill::coordinator::web {
namespace {

bool has_text_columns(const model::Signature& signature) {
  return !signature.text_columns.empty() ||
         std::ranges::any_of(signature.encoder.columns(), [](const table::EncodedColumn& column) {
           return std::holds_alternative<table::NgramInput>(column.input);
         });
}

ModelRows rows_of_stored_table(const Call& call,
                               const ModelVersion& version,
                               const model::Signature& signature) {
  if (version.lineage.inputs.empty()) {
    throw Error(ErrorCode::kNotFound,
                "the model has text columns, and was not trained on a table in the file store");
  }
  Uploads& uploads = call.backend.uploads;
  const FileManifest file = uploads.open(version.lineage.inputs.front().text());
  ModelRows rows;
  rows.reservation = std::make_unique<Uploads::Reservation>(
      uploads, call.caller(), uploads.bytes_to_reserve(file));
  rows.table = uploads.read(
      file, signature.encoder.header().read_options({.on_bad_rows = table::OnBadRows::kSkip}));
  signature.prepare_table(rows.table, file.info.name, &rows.incomplete);
  model::require_usable_row(rows.table, file.info.name);
  return rows;
}

ModelRows rows_of_shards(const Call& call,
                         const JobSpecification& job,
                         const model::Signature& signature) {
  constexpr std::size_t kSampledShardsMax = 16;
  constexpr std::uint32_t kSampledRowsMax = 4000;
  ModelRows rows;
  rows.is_held_out = !job.training().validation.empty();
  std::vector<BlobRef> shards = rows.is_held_out ? job.training().validation : job.shards;
  shards.resize(std::min(shards.size(), kSampledShardsMax));
  rows.reservation = std::make_unique<Uploads::Reservation>(
      call.backend.uploads, call.caller(), shards.front().bytes);
  const std::uint32_t rows_per_shard = kSampledRowsMax / static_cast<std::uint32_t>(shards.size());
  std::vector<ml::Shard> samples;
  for (const BlobRef& ref : shards) {
    const Blob blob = call.backend.coordinator.blobs().get(ref);
    const formats::ShardView shard = formats::view_shard(*blob.bytes);
    const std::uint32_t stride = 1 + shard.rows / rows_per_shard;
    samples.push_back(formats::decode_rows(shard, 0, shard.rows / stride, stride));
  }
  rows.table = signature.decode_shards(samples);
  return rows;
}

}  // namespace

wire::GetJobResponse training_job_of(const Call& call, const ModelVersion& version) {
  const ModelLineage& lineage = version.lineage;
  if (lineage.job.empty()) {
    throw Error(ErrorCode::kNotFound, "the model was imported without its data");
  }
  try {
    wire::GetJobResponse job = call.backend.coordinator.jobs().details(lineage.job);
    if (job.status.job_digest == wire::to_wire(lineage.job_digest) &&
        job.status.state == wire::JobState::SUCCEEDED) {
      return job;  // Otherwise the ID has been reused.
    }
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kNotFound) {
      throw;
    }
  }
  throw Error(ErrorCode::kNotFound, "the model's data was deleted with job '" + lineage.job + "'");
}

ml::Scores evaluate_job(const Call& call, const wire::GetJobResponse& job, std::uint64_t rows_max) {
  Coordinator& coordinator = call.backend.coordinator;
  const job::TrainingOutputs outputs = coordinator.results().outputs(job.status.job_id);
  require_input(outputs.has_model(), "the job has been replaced");
  const auto& specification = outputs.specification;
  const std::vector<BlobRef>& validation = specification->training().validation;
  const Uploads::Reservation reservation(call.backend.uploads,
                                         call.caller(),
                                         validation.empty()
                                             ? specification->shards.front().bytes
                                             : validation.size() * validation.front().bytes);
  const BlobLoader load = std::bind_front(&BlobRepository::get, &coordinator.blobs());
  return evaluation::measure(*specification, job::select_members(outputs, load), load, {}, rows_max)
      .scores;
}

ModelRows rows_of_model(const Call& call,
                        const ModelVersion& version,
                        const model::Signature& signature) {
  if (has_text_columns(signature)) {
    return rows_of_stored_table(call, version, signature);
  }
  if (signature.backbone) {
    throw invalid_input("the model does not take table rows");
  }
  return rows_of_shards(
      call, decode_specification(training_job_of(call, version).specification), signature);
}

}  // namespace gradmill::coordinator::web
