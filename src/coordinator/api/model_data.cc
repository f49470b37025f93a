#include "coordinator/api/model_data.h"

#include <algorithm>

#include "coordinator/api/stored_items.h"
#include "model/bad_rows.h"
#include "model/formats/shard_blob.h"
#include "pipeline/predict/prediction_input.h"
#include "wire/job_convert.h"

namespace gradmill::coordinator::web {
namespace {

bool has_text_columns(const model::Signature& signature) {
  return !signature.text_columns.empty() ||
         std::ranges::any_of(signature.encoder.columns(), [](const table::EncodedColumn& column) {
           return std::holds_alternative<table::NgramInput>(column.input);
         });
}

ModelRows rows_of_shards(const Call& call,
                         const JobSpecification& job,
                         const model::Signature& signature) {
  constexpr std::uint32_t kSampledRowsMax = 500;
  const BlobRef ref =
      (job.training().validation.empty() ? job.shards : job.training().validation).front();
  ModelRows rows;
  rows.reservation =
      std::make_unique<Uploads::Reservation>(call.backend.uploads, call.caller(), ref.bytes);
  const std::optional<Blob> blob = call.backend.coordinator.blobs().find(ref);
  if (!blob) {
    throw Error(ErrorCode::kNotFound, "the model's training data is no longer stored");
  }
  const formats::ShardView shard = formats::view_shard(*blob->bytes);
  const std::uint32_t stride = 1 + shard.rows / (kSampledRowsMax + 1);
  const ml::Shard sample = formats::decode_rows(shard, 0, shard.rows / stride, stride);
  rows.table = signature.decode_shards({&sample, 1});
  return rows;
}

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

class ModelOnNodes final : public model::Model {
 public:
  ModelOnNodes(const Call& call, const std::shared_ptr<const ServedModel>& version)
      : call_(call), version_(version), signature_(call.backend.predictor.signature(*version)) {}

  [[nodiscard]] const model::Signature& signature() const override { return *signature_; }
  [[nodiscard]] PredictionLayout layout() const override { return version_->layout; }
  [[nodiscard]] std::uint64_t bytes() const override { return sizeof *this; }
  [[nodiscard]] Predictions predict(const model::Batch& batch,
                                    const model::PredictOptions& /*options*/) const override {
    const PredictionCaller caller = {.has_left = [this] { return call_.exchange.has_hung_up(); },
                                     .is_monitored = false};
    return call_.backend.predictor.predict(version_, batch, caller).rows;
  }

 private:
  const Call& call_;
  std::shared_ptr<const ServedModel> version_;
  std::shared_ptr<const model::Signature> signature_;
};

}  // namespace

EvaluationData::EvaluationData(const Call& call, const std::string& data_id, std::size_t models)
    : call_(call),
      data_id_(data_id),
      models_(models),
      file_(data_id.ends_with('/') || is_s3_url(data_id)
                ? std::nullopt
                : std::optional(call.backend.uploads.open(data_id))),
      // The largest reservation admits one evaluation at a time, to bound their CPU and memory.
      reservation_(call.backend.uploads, call.caller(), UINT64_MAX) {}

pipeline::PredictionInput EvaluationData::read(const ServedModel& version,
                                               const model::Signature& signature,
                                               const std::vector<std::string>& keep) const {
  constexpr std::size_t kEvaluatedOutputsMax = 50'000'000;
  const bool takes_images = version.backbone && version.backbone->input == InputKind::kImage;
  require_input(file_ || takes_images || is_s3_url(data_id_),
                version.model + " takes a file, not a folder of images");
  pipeline::PredictionInput input =
      is_s3_url(data_id_) ? bucket_input(call_, data_id_, signature, keep)
      : takes_images      ? stored_images(call_.backend.files, data_id_)
                          : stored_input(call_, *file_, version, signature, keep);
  const std::size_t outputs =
      std::max<std::size_t>(version.layout.outputs(), version.labels.size());
  require_input(input.rows() * outputs * models_ <= kEvaluatedOutputsMax,
                "the data is too large for the coordinator; use the command line or Python");
  return input;
}

std::shared_ptr<const model::Model> model_to_evaluate(
    const Call& call, const std::shared_ptr<const ServedModel>& version) {
  if (version->backbone) {
    return std::make_shared<const ModelOnNodes>(call, version);
  }
  const Blob file = call.backend.coordinator.results().get_blob(version->file);
  return model::load_model(formats::decode_model(file.bytes, version->model),
                           version->model,
                           model::Probabilities::kAll);
}

ModelRows rows_of_stored_table(const Call& call,
                               const std::string& data_id,
                               const model::Signature& signature) {
  Uploads& uploads = call.backend.uploads;
  const FileManifest file = uploads.open(data_id);
  ModelRows rows;
  rows.reservation = std::make_unique<Uploads::Reservation>(
      uploads, call.caller(), uploads.bytes_to_reserve(file));
  rows.table = uploads.read(file, pipeline::input_read_options(signature), call.abandoned());
  signature.prepare_table(rows.table, file.info.name, &rows.incomplete);
  model::require_usable_row(rows.table.bad_rows, rows.table.rows(), file.info.name);
  return rows;
}

ModelRows rows_of_model(const Call& call,
                        const ModelVersion& version,
                        const model::Signature& signature) {
  if (has_text_columns(signature)) {
    if (version.lineage.inputs.empty()) {
      throw Error(ErrorCode::kNotFound,
                  "the model has text columns, and was not trained on a table in the file store");
    }
    return rows_of_stored_table(call, version.lineage.inputs.front().text(), signature);
  }
  if (signature.backbone) {
    throw invalid_input("the model does not take table rows");
  }
  return rows_of_shards(
      call, decode_specification(training_job_of(call, version).specification), signature);
}

}  // namespace gradmill::coordinator::web
