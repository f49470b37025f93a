// Uploads tables and submits jobs on them.
#include "base/plain_text.h"
#include "coordinator/api/job_submission.h"
#include "coordinator/api/routes/routes.h"
#include "coordinator/api/stored_items.h"
#include "coordinator/api/training.h"
#include "coordinator/service/file_report.h"
#include "coordinator/service/file_stream.h"
#include "pipeline/plan/folds.h"
#include "pipeline/plan/training_job.h"
#include "pipeline/predict/prediction_job.h"
#include "pipeline/predict/stored_output.h"
#include "pipeline/stored_prediction.h"
#include "serving/rest/embedded.h"
#include "table/profile/distribution.h"
#include "wire/diagnostic_convert.h"
#include "wire/prediction_convert.h"
#include "wire/schema_convert.h"

namespace gradmill::coordinator::web {
namespace {

wire::DataFile report_table(const wire::FileInfo& file) {
  wire::DataFile report;
  report.data_id = std::string(kStoreScheme) + FileRef{file.name, file.version}.text();
  report.name = file.name;
  report.bytes = file.bytes;
  report.uploaded = file.created;
  return report;
}

http::Response upload(Call& call) {
  if (call.request().media_type() == kJson) {
    throw wrong_type(call.request(), "the raw file content, as sent by curl --data-binary @FILE");
  }
  call.subject = parse_url<wire::UploadRequest>(call).name;
  Uploads& uploads = call.backend.uploads;
  const FileManifest file = receive_file(call, call.subject, uploads.bytes_max());
  const FileVersion added = uploads.add(file, call.caller(), call.abandoned());
  return json_response(wire::to_json(report_table(report_file(added))));
}

wire::DataFile add_sample(Call& call, const wire::Nothing& /*request*/) {
  call.subject = "samples/penguins.csv";
  FileWriter writer(call.backend.files, call.subject);
  writer.write(embedded_file("data/penguins/penguins.csv"));
  return report_table(
      report_file(call.backend.uploads.add(std::move(writer).finish(), call.caller(), {})));
}

wire::DataPage list_data(Call& call, const wire::PageRequest& request) {
  wire::ListFilesRequest query;
  query.limit = request.limit;
  query.cursor = request.cursor;
  const wire::FilePage files = list_files(call.backend.files, query);
  wire::DataPage page;
  for (const wire::FileInfo& file : files.files) {
    if (!pipeline::is_image_name(file.name)) {
      page.data.push_back(report_table(file));
    }
  }
  if (files.__isset.next_cursor) {
    page.__set_next_cursor(files.next_cursor);
  }
  return page;
}

/// Infers the schema as the default recipe does.
table::Schema trainable_schema(table::Table& table, table::SchemaOptions options) {
  options.uses_text = true;
  table::Schema schema = table::infer_schema(table, options);
  for (Diagnostic& suggestion : pipeline::split_suggestions(table, schema)) {
    schema.warnings.push_back(std::move(suggestion));
  }
  return schema;
}

std::vector<std::vector<std::string>> preview_of(const table::Table& table) {
  constexpr std::size_t kPreviewRows = 10;
  constexpr std::size_t kPreviewWidth = 200;
  std::vector<std::vector<std::string>> rows(std::min(kPreviewRows, table.rows()));
  for (std::size_t row = 0; row < rows.size(); ++row) {
    for (const table::Column& column : table.columns) {
      const std::string text =
          plain_line(column.cells[row].is_missing() ? "" : column.original_text(row));
      rows[row].emplace_back(cut_to_columns(text, kPreviewWidth));
    }
  }
  return rows;
}

std::map<std::string, std::vector<std::int64_t>> histograms_of(const table::Table& table,
                                                               const table::Schema& schema) {
  constexpr std::size_t kBins = 20;
  std::map<std::string, std::vector<std::int64_t>> histograms;
  for (std::size_t n = 0; n < schema.columns.size(); ++n) {
    if (const table::ColumnSummary& column = schema.columns[n]; !column.minimum.empty()) {
      histograms[column.name] = table::histogram(table.columns[n], column.date_format, kBins);
    }
  }
  return histograms;
}

wire::DataDescription describe_data(Call& call, const wire::DescribeDataRequest& request) {
  constexpr std::uint64_t kDescribedBytes = std::uint64_t{32} << 20U;
  const bool is_in_bucket = is_s3_url(request.data_id);
  if (!is_in_bucket && request.data_id.ends_with('/')) {
    return describe_stored_images(call, request);
  }
  const pipeline::TrainingOptions options = pipeline::parse_training_options(request.options);
  Uploads& uploads = call.backend.uploads;
  const FileManifest file = is_in_bucket ? FileManifest() : uploads.open(request.data_id);
  const Uploads::Reservation reservation(
      uploads, call.caller(), is_in_bucket ? UINT64_MAX : uploads.bytes_to_reserve(file));
  wire::DataDescription description;
  if (is_in_bucket) {
    description.file.data_id = description.file.name = request.data_id;
  } else {
    description.file = report_table(report_file(file.info));
  }
  table::Table table =
      is_in_bucket ? read_bucket_table(call, request.data_id, options.reading, kDescribedBytes)
                   : uploads.read(file, options.reading, call.abandoned());
  description.model = pipeline::default_model_name(description.file.data_id);
  description.names = names_in(table);
  description.preview = preview_of(table);
  try {
    const table::Schema schema = trainable_schema(table, options.columns);
    description.__set_schema(wire::to_wire(schema));
    description.histograms = histograms_of(table, schema);
  } catch (const Error& error) {
    // The caller can still choose another label by name.
    description.__set_error(wire::to_wire(error.diagnostic()));
  }
  return description;
}

wire::Nothing delete_data(Call& call, const wire::DataRequest& request) {
  const FileRef file = parse_file_ref(request.data_id);
  if (call.backend.files.remove({&file, 1}, "").empty()) {
    throw no_such_file(file);
  }
  return {};
}

/// Returns the model reference or, for a resubmission, the version that it first resolved to.
std::string reference_for(const Call& call, const wire::PredictDataRequest& request) try {
  const wire::GetJobResponse first = call.backend.coordinator.jobs().details(request.job_id);
  return wire::version_meant_by(request.model, first).value_or(request.model);
} catch (const Error&) {
  return request.model;
}

StoredOutput requested_output(const wire::PredictDataRequest& request, const ServedModel& model) {
  StoredOutput output = {"",
                         wire::unsigned_from<std::uint32_t>(request.top, "'top'"),
                         request.__isset.interval ? std::optional(request.interval) : std::nullopt,
                         request.threshold};
  if (request.output.empty()) {
    require_input(output == StoredOutput(), "'threshold', 'interval' and 'top' require 'output'");
  } else {
    output.name = pipeline::stored_output_name(request.output);
    pipeline::check_stored_output(output, model);
  }
  return output;
}

wire::JobAccepted predict_data(Call& call, const wire::PredictDataRequest& request) {
  Uploads& uploads = call.backend.uploads;
  const std::string reference = reference_for(call, request);
  const std::shared_ptr<const TableModel> model = call.backend.models.find(reference);
  const model::Signature& signature = *model->signature;
  const PredictionPlan plan = {
      .model = *model->served,
      .batch_rows = wire::unsigned_from<std::uint32_t>(request.batch_size, "'batch_size'"),
      .labelled = request.labelled};
  const auto limit = wire::unsigned_from<std::uint32_t>(request.limit, "'limit'");
  if (limit > 0 && !signature.takes_items()) {
    throw invalid_input("'limit' applies only to images and texts");
  }
  Submission submission = submission_of(request, call.principal.user);
  call.subject = submission.id;
  submission.options.output = requested_output(request, plan.model);
  const bool reads_bucket = is_s3_url(request.data_id);
  require_input(limit == 0 || !reads_bucket, "'limit' applies only to stored files");
  require_input(request.keep.empty() || reads_bucket ||
                    (limit == 0 && pipeline::reads_table_rows(
                                       plan.model, parse_store_path(request.data_id).name)),
                "'keep' applies only to table rows");

  std::optional<Uploads::Reservation> reservation;
  std::optional<pipeline::PredictionJob> job =
      pipeline::make_stored_prediction_job({.path = stored_path(request.data_id),
                                            .output = submission.options.output,
                                            .keep = request.keep,
                                            .allows_small_input = request.data_id.ends_with('/')},
                                           plan,
                                           coordinator_resolvers(call, {}));
  if (!job && reads_bucket) {
    submission.reservation = &reservation.emplace(uploads, call.caller(), UINT64_MAX);
    job = pipeline::make_prediction_job(
        bucket_input(call, request.data_id, signature, request.keep), signature, plan);
  } else if (!job) {
    const bool takes_images = model->item_columns.holds_images;
    const bool is_folder = takes_images && request.data_id.ends_with('/');
    require_input(is_folder || !request.data_id.ends_with('/'),
                  "a folder must hold images, or CSV or Parquet tables; tables also need 'output'");
    const FileManifest file = is_folder ? FileManifest() : uploads.open(request.data_id);
    submission.reservation =
        &reservation.emplace(uploads, call.caller(), uploads.bytes_to_reserve(file));
    std::vector<FileRef> inputs;
    pipeline::PredictionInput input;
    if (takes_images) {
      input = stored_images(call.backend.files, request.data_id, limit, &inputs);
    } else {
      inputs = {file.info.ref()};
      input = stored_input(call, file, plan.model, signature, request.keep, limit);
      input.warnings = input.all_warnings();
    }
    job = pipeline::make_prediction_job(input, signature, plan);
    job->inputs = std::move(inputs);
  }
  submission.options.record_inputs(job->inputs, job->blobs);
  submit_job(call.backend.coordinator, submission, job->specification, job->blobs);
  call.bucket_use = (reads_bucket ? " reads " + request.data_id : "") +
                    (is_s3_url(request.output) ? " writes " + request.output : "");
  wire::JobAccepted accepted;
  accepted.job_id = submission.id;
  accepted.warnings = wire::to_wire(job->warnings);
  return accepted;
}

/// Makes a submission idempotent, even if its table or model is deleted before the retry.
template <class Request, wire::JobAccepted (*kAccept)(Call&, const Request&)>
wire::JobAccepted accept_once(Call& call, const Request& request) {
  const Request named = with_job_id(request);
  try {
    return kAccept(call, named);
  } catch (const Error&) {
    if (!call.backend.coordinator.submissions().has_taken(named.job_id, named.call_id)) {
      throw;
    }
    wire::JobAccepted accepted;
    accepted.job_id = call.subject = named.job_id;
    return accepted;
  }
}

wire::JobAccepted train_data(Call& call, const wire::TrainDataRequest& request) {
  return await_plan(call, accept_once<wire::TrainDataRequest, submit_training>(call, request));
}

}  // namespace

Routes data_routes() {
  return {
      body_route<wire::UploadRequest>(
          "POST /api/v1/data",
          "uploadData",
          "Upload a table as CSV (also gzipped or zipped), Parquet, Arrow, xlsx or JSON Lines.",
          upload)
          .taking({kCsv})
          .taking({kBytes})
          .returning({kJson, "DataFile"}),
      route("POST /api/v1/data:sample",
            "uploadData.sample",
            "Store the sample table, the Palmer penguins data set.",
            add_sample),
      route("GET /api/v1/data",
            "listData",
            "List uploaded tables. Images are skipped, so a page may be short or empty.",
            list_data),
      route("POST /api/v1/data/{data_id}:describe",
            "describeData",
            "Infer the schema of a table or of a folder of images, and report likely problems.",
            describe_data)
          .reading(),
      route("DELETE /api/v1/data/{data_id}",
            "deleteData",
            "Delete a table, keeping its jobs and models.",
            delete_data),
      route(
          "POST /api/v1/jobs", "submitJob", "Train a model on stored tables or images.", train_data)
          .needing("data_id")
          .failing(404)
          .failing(503),
      route("GET /api/v1/jobs/{job_id}/schema",
            "jobTable.schema",
            "Describe the data that a training job has read, with its notes and warnings.",
            job_schema),
      route("POST /api/v1/jobs:predict",
            "submitJob.prediction",
            "Start a batch prediction job on a table, a text file, an IDX file or image folders.",
            accept_once<wire::PredictDataRequest, predict_data>)
          .needing("data_id")
          .needing("model")
          .failing(404)
          .failing(503),
  };
}

}  // namespace gradmill::coordinator::web
