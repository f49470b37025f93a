// Joins the output of a prediction job to its input table.
#include <filesystem>
#include <utility>

#include "coordinator/api/routes/routes.h"
#include "engine/predict/prediction_input.h"
#include "engine/predict/prediction_writer.h"
#include "protocol/model_name.h"
#include "table/read/read_table.h"
#include "wire/job_convert.h"
#include "wire/prediction_convert.h"

namespace gradmill::coordinator::web {
namespace {

/// Writes the table to the blob cache, so that a slow download of a large table holds no memory.
SharedBytes predicted_table(const Call& call,
                            const wire::JobStatus& job,
                            const TableModel& model,
                            const FileManifest& file) {
  constexpr std::uint32_t kRowsAtOnce = 16'384;
  Coordinator& coordinator = call.backend.coordinator;
  Uploads& uploads = call.backend.uploads;
  const Uploads::Reservation reservation(uploads, call.caller(), uploads.bytes_to_reserve(file));
  table::RawRows input;
  const table::ReadOptions options = engine::input_read_options(*model.signature);
  const std::size_t rows = table::read_untrusted_table(uploads.stream(file), options, input).rows();
  const auto check_unchanged = [&](bool is_unchanged) {
    if (!is_unchanged) {
      throw Error(ErrorCode::kNotFound, "job '" + job.job_id + "' or its table has been replaced");
    }
  };
  check_unchanged(std::cmp_equal(rows, job.prediction.rows));
  BlobBuffer csv =
      coordinator.blobs().cache().allocate(input.text.size() + rows * model.csv_row_bytes);
  engine::PredictionWriter writer(model.outputs,
                                  {.format = engine::OutputFormat::kAppendedCsv, .input = &input},
                                  [&](std::string_view bytes) { csv.append(bytes); });
  while (writer.rows() < rows) {
    const JobPredictions part =
        coordinator.jobs().predictions(job.job_id, writer.rows(), kRowsAtOnce, {});
    check_unchanged(part.submitted_ms == job.submitted && part.rows > 0);
    writer.write(part.predictions.view(model.served->layout));
  }
  writer.finish();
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
  if (inputs.size() != 1 || engine::takes_items(served)) {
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

}  // namespace

Routes job_table_routes() {
  return {
      route("GET /api/v1/jobs/{job_id}/table",
            "jobTable",
            "Download a prediction job's input table with the predictions appended.",
            download_job_table)
          .returning({kCsv}),
  };
}

}  // namespace gradmill::coordinator::web
