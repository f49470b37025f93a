// Downloads of a job's output.
#include <filesystem>
#include <utility>

#include "coordinator/api/routes/routes.h"
#include "pipeline/predict/prediction_input.h"
#include "pipeline/predict/prediction_writer.h"
#include "pipeline/workflow/partitioned_prediction.h"
#include "protocol/model_name.h"
#include "table/read/read_table.h"
#include "wire/job_convert.h"
#include "wire/prediction_convert.h"
#include "wire/status_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::coordinator::web {
namespace {

void check_job_unchanged(const wire::JobStatus& job, bool is_unchanged) {
  if (!is_unchanged) {
    throw Error(ErrorCode::kNotFound, "job '" + job.job_id + "' or its table has been replaced");
  }
}

void write_all_predictions(Coordinator& coordinator,
                           const wire::JobStatus& job,
                           const PredictionLayout& layout,
                           pipeline::PredictionWriter& writer) {
  constexpr std::uint32_t kRowsAtOnce = 16'384;
  while (std::cmp_less(writer.rows(), job.prediction.rows)) {
    const JobPredictions part =
        coordinator.jobs().predictions(job.job_id, writer.rows(), kRowsAtOnce, {});
    check_job_unchanged(job, part.submitted_ms == job.submitted && part.rows > 0);
    writer.write(part.predictions.view(layout), part.names);
  }
  writer.finish();
}

/// Writes the table to the blob cache, so that a slow download of a large table holds no memory.
SharedBytes predicted_table(const Call& call,
                            const wire::JobStatus& job,
                            const TableModel& model,
                            const FileManifest& file) {
  Coordinator& coordinator = call.backend.coordinator;
  Uploads& uploads = call.backend.uploads;
  const Uploads::Reservation reservation(uploads, call.caller(), uploads.bytes_to_reserve(file));
  table::RawRows input;
  const table::ReadOptions options =
      pipeline::input_read_options(*model.signature, {.stop = call.abandoned()});
  const std::size_t rows = table::read_untrusted_table(uploads.stream(file), options, input).rows();
  check_job_unchanged(job, std::cmp_equal(rows, job.prediction.rows));
  BlobBuffer csv =
      coordinator.blobs().cache().allocate(input.text.size() + rows * model.csv_row_bytes);
  pipeline::PredictionWriter writer(
      model.outputs,
      {.format = pipeline::OutputFormat::kAppendedCsv, .input = &input, .has_errors = false},
      [&](std::string_view bytes) { csv.append(bytes); });
  write_all_predictions(coordinator, job, model.served->layout, writer);
  return coordinator.blobs().cache().hold(csv.finish());
}

http::Response download_job_table(Call& call, const wire::GetJobRequest& request) {
  const wire::GetJobResponse job = call.backend.coordinator.jobs().details(request.job_id);
  if (!job.status.__isset.prediction || job.status.state != wire::JobState::SUCCEEDED) {
    throw invalid_input("job '" + request.job_id +
                        "' is not a successfully completed prediction job");
  }
  const ServedModel served = wire::prediction_plan_of(job).model;
  const std::vector<FileRef> inputs = call.backend.coordinator.jobs().inputs(request.job_id);
  if (inputs.size() != 1 || pipeline::takes_items(served)) {
    throw invalid_input(
        "job '" + request.job_id +
        "' was not submitted with an uploaded table; request its /predictions instead");
  }
  const auto model = call.backend.models.find(version_reference(served.model, served.version));
  if (model->served->file != served.file) {
    throw Error(ErrorCode::kNotFound,
                "the job's model was deleted; request its /predictions instead");
  }
  const FileManifest file = call.backend.uploads.open(inputs.front().text());
  const std::string name =
      std::filesystem::path(file.info.name).stem().string() + "-predictions.csv";
  return {.type = "text/csv; charset=utf-8",
          .headers = {attachment_header(name)},
          .source = stream_of(predicted_table(call, job.status, *model, file))};
}

/// Returns the column names of a model's training table, or generic names if it was deleted.
table::Header training_header(const Call& call, const ServedModel& served) {
  try {
    if (served.has_encoder) {
      return call.backend.predictor.signature(served)->encoder.header();
    }
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kNotFound) {
      throw;
    }
  }
  return model::Signature::plain(served).encoder.header();
}

/// Like predicted_table(), for the CSV of `gradmill job output`.
SharedBytes predictions_csv(const Call& call, const wire::GetJobResponse& job) {
  Coordinator& coordinator = call.backend.coordinator;
  const PredictionPlan plan = wire::prediction_plan_of(job);
  const auto rows = static_cast<std::uint64_t>(job.status.prediction.rows);
  const TableModel model = rest::describe_outputs(std::make_shared<ServedModel>(plan.model),
                                                  training_header(call, plan.model));
  pipeline::OutputOptions options = {.format = pipeline::OutputFormat::kCsv,
                                     .has_names = pipeline::takes_items(plan.model)};
  // Without names, the writer holds all predictions until it finishes.
  call.exchange.reserve_memory(options.has_names ? kCallBytesMax
                                                 : rows * plan.model.layout.value_bytes());
  if (plan.row_details) {
    options.details = {coordinator.blobs().get(*plan.row_details).bytes, rows};
  }
  constexpr std::size_t kProbabilityBytes = 16;
  BlobBuffer csv = coordinator.blobs().cache().allocate(
      rows * (model.csv_row_bytes + options.listed_classes(plan.model.layout) * kProbabilityBytes));
  pipeline::PredictionWriter writer(
      model.outputs, std::move(options), [&](std::string_view bytes) { csv.append(bytes); });
  write_all_predictions(coordinator, job.status, plan.model.layout, writer);
  return coordinator.blobs().cache().hold(csv.finish());
}

SharedBytes joined_chunks(BlobRepository& blobs, std::span<const BlobRef> chunks) {
  std::uint64_t bytes = 0;
  for (const BlobRef& chunk : chunks) {
    bytes += chunk.bytes;
  }
  BlobBuffer file = blobs.cache().allocate(bytes);
  for (const BlobRef& chunk : chunks) {
    file.append(*blobs.get(chunk).bytes);
  }
  return blobs.cache().hold(file.finish());
}

http::Response download_job_output(Call& call, const wire::GetJobRequest& request) {
  Coordinator& coordinator = call.backend.coordinator;
  const std::string& id = request.job_id;
  const wire::GetJobResponse job = coordinator.jobs().details(id);
  const auto attach = [&](const char* suffix, const SharedBytes& bytes) {
    return http::Response{
        .type = kBytes, .headers = {attachment_header(id + suffix)}, .source = stream_of(bytes)};
  };
  require_input(has_ended(job.status.state), "job '" + id + "' has not ended yet");
  if (!job.status.__isset.prediction) {
    const BlobRef file = wire::blob_from(coordinator.results().model(id).file, "the model");
    return attach(".safetensors", coordinator.results().get_blob(file).bytes);
  }
  require_input(job.status.state == wire::JobState::SUCCEEDED,
                "job '" + id + "' did not predict all rows; request its /predictions instead");
  if (const std::string& stored = job.status.prediction.output; !stored.empty()) {
    require_input(!is_s3_url(stored), "job '" + id + "' has written its output to " + stored);
    return send_file(call, parse_file_ref(stored.substr(kStoreScheme.size())));
  }
  if (!wire::prediction_plan_of(job).source) {
    return attach(".csv", predictions_csv(call, job));
  }
  const auto file = pipeline::PredictionFile::decode(
      *coordinator.blobs().get(wire::blob_from(job.output, "the job's output")).bytes);
  return attach(file.is_parquet ? ".parquet" : ".csv",
                joined_chunks(coordinator.blobs(), file.chunks));
}

}  // namespace

Routes job_table_routes() {
  return {
      route("GET /api/v1/jobs/{job_id}/table",
            "jobTable",
            "Download a prediction job's input table with the predictions appended.",
            download_job_table)
          .returning({kCsv}),
      route("GET /api/v1/jobs/{job_id}/output",
            "jobTable.output",
            "Download a job's model file or its predictions.",
            download_job_output)
          .returning({kBytes}),
  };
}

}  // namespace gradmill::coordinator::web
