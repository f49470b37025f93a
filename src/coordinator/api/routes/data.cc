// Uploads tables and submits jobs on them.
#include <filesystem>

#include "base/random_id.h"
#include "coordinator/api/routes/routes.h"
#include "coordinator/service/file_report.h"
#include "engine/decimal_separator.h"
#include "engine/prediction_job.h"
#include "engine/training_job.h"
#include "ml/hyperparameters.h"
#include "protocol/model_name.h"
#include "protocol/specification_check.h"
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
  const FileVersion added =
      uploads.add(receive_file(call, call.subject, uploads.bytes_max()), call.caller());
  return json_response(wire::to_json(report_table(report_file(added))));
}

wire::DataPage list_data(Call& call, const wire::PageRequest& request) {
  wire::ListFilesRequest query;
  query.limit = request.limit;
  query.cursor = request.cursor;
  const wire::FilePage files = list_files(call.backend.files, query);
  wire::DataPage page;
  std::ranges::transform(files.files, std::back_inserter(page.data), report_table);
  if (files.__isset.next_cursor) {
    page.__set_next_cursor(files.next_cursor);
  }
  return page;
}

std::vector<std::string> names_in(const table::Table& table) {
  std::vector<std::string> names;
  for (const table::Column& column : table.columns) {
    names.push_back(column.name);
  }
  return names;
}

wire::DataDescription describe_data(Call& call, const wire::DescribeDataRequest& request) {
  const FileManifest file = call.backend.uploads.open(request.data_id);
  const Uploads::Reservation reservation(
      call.backend.uploads, call.caller(), call.backend.uploads.bytes_to_reserve(file));
  wire::DataDescription description;
  description.file = report_table(report_file(file.info));
  const table::Table table = call.backend.uploads.read(file);
  description.names = names_in(table);
  try {
    description.__set_schema(
        wire::to_wire(table::infer_schema(table, wire::schema_options_from(request.columns))));
  } catch (const Error& error) {
    description.obstacle = error.what();  // The caller can still choose another label by name.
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

engine::TrainingOptions training_options_in(const wire::TrainDataRequest& request) {
  engine::TrainingOptions settings;
  settings.columns = wire::schema_options_from(request.columns);
  settings.class_weights.balanced = request.balanced;
  settings.metric = request.metric;
  settings.effort = request.preset == wire::Preset::FAST       ? engine::Effort::kFast
                    : request.preset == wire::Preset::ACCURATE ? engine::Effort::kAccurate
                                                               : engine::Effort::kAuto;
  settings.rule = engine::default_recipe_rule();
  settings.rule.seed = wire::unsigned_from<std::uint32_t>(request.seed, "'seed'");
  if (request.search != 0) {
    if (const NumberRange& range = ml::find_hyperparameter("search")->range;
        !range.contains(request.search)) {
      throw invalid_input("'search' must be " + range.description());
    }
    settings.rule.search = static_cast<std::uint32_t>(request.search);
    settings.given.emplace("search");
  }
  return settings;
}

/// Derives a valid model name from a file name.
std::string model_of_table(const std::string& file) {
  const std::filesystem::path path = file;
  std::string name = (path.extension() == ".gz" ? path.stem() : path).stem();
  std::replace(name.begin(), name.end(), '@', '_');
  name.erase(0, name.find_first_not_of("-."));
  return name.empty() ? "model" : name;
}

// The coordinator encodes a table in memory, unlike the shards that clients upload.
constexpr std::uint64_t kEncodedBytesMax = std::uint64_t{4} << 30U;

/// Submits a job and returns its id once it is durable. The caller must have freed the table.
template <class Request, class Job>
std::string submit(Call& call,
                   const Request& request,
                   const Job& job,
                   SubmitOptions options,
                   Uploads::Reservation& reservation) {
  Coordinator& coordinator = call.backend.coordinator;
  std::string id = call.subject = request.job_id.empty() ? "job-" + random_id(8) : request.job_id;
  check_job_id(id);
  options.priority = {request.priority,
                      wire::unsigned_from<std::uint32_t>(request.weight, "'weight'")};
  const std::string change = request.call_id.empty() ? random_id(32) : request.call_id;
  options.nodes = request.nodes;
  const BlobPin pin = coordinator.blobs().pin(job.specification.blobs());
  for (bool has_uploaded = false;;) {
    try {
      const std::vector<Digest> missing =
          coordinator.submissions().submit(id, job.specification, options, change);
      if (missing.empty()) {
        return id;
      }
      if (std::exchange(has_uploaded, true)) {
        throw Error(ErrorCode::kUnavailable,
                    "the job's data cannot be read back from the store; try again");
      }
      for (const Blob& input : job.blobs) {
        if (std::ranges::find(missing, input.ref.digest) != missing.end()) {
          coordinator.blobs().put(input);
        }
      }
    } catch (const NotDurableYet&) {
      // Keep waiting unless the client chose an id, because its retry would create a second job.
      if (!request.job_id.empty()) {
        throw;
      }
      reservation.release();
    }
  }
}

wire::JobAccepted train_data(Call& call, const wire::TrainDataRequest& request) {
  Uploads& uploads = call.backend.uploads;
  engine::TrainingOptions settings = training_options_in(request);
  settings.feature_bytes_max = kEncodedBytesMax;
  const FileManifest file = uploads.open(request.data_id);
  const FileManifest validation =
      request.validation_id.empty() ? FileManifest() : uploads.open(request.validation_id);
  const std::string model = request.model.empty() ? model_of_table(file.info.name) : request.model;
  check_model_name(model);

  Uploads::Reservation reservation(
      uploads,
      call.caller(),
      uploads.bytes_to_reserve(file) + uploads.bytes_to_reserve(validation));
  SubmitOptions options{.model = model, .inputs = {file.info.ref()}};
  engine::DataSet data;
  data.files.training = {file.info.name};
  data.training = uploads.read(file);
  if (!request.validation_id.empty()) {
    options.inputs.push_back(validation.info.ref());
    data.files.validation = {validation.info.name};
    data.validation =
        engine::read_like_training_data(data.training, [&](table::DecimalSeparator sign) {
          return uploads.read(validation, names_in(data.training), sign);
        });
  }
  const engine::TrainingJob job = engine::make_training_job(std::move(data), std::move(settings));
  wire::JobAccepted accepted;
  accepted.job_id = submit(call, request, job, std::move(options), reservation);
  accepted.notes = job.schema.notes;
  accepted.warnings = job.schema.warnings;
  return accepted;
}

/// Returns the model reference or, for a resubmission, the version that it first resolved to.
std::string reference_for(const Call& call, const wire::PredictDataRequest& request) try {
  const wire::GetJobResponse first = call.backend.coordinator.jobs().details(request.job_id);
  return wire::version_meant_by(request.model, first).value_or(request.model);
} catch (const Error&) {
  return request.model;
}

wire::JobAccepted predict_data(Call& call, const wire::PredictDataRequest& request) {
  const FileManifest file = call.backend.uploads.open(request.data_id);
  const std::string reference = reference_for(call, request);
  const std::shared_ptr<const TableModel> model = call.backend.models.find(reference);
  Uploads::Reservation reservation(
      call.backend.uploads, call.caller(), call.backend.uploads.bytes_to_reserve(file));
  const std::string name = file.info.name;
  const table::Encoder& encoder = model->signature->encoder;
  table::Table table = engine::read_like_training_data(encoder, [&](table::DecimalSeparator sign) {
    return call.backend.uploads.read(file, encoder.header().names, sign);
  });
  model->signature->check_encoded_size(table.rows(), kEncodedBytesMax);
  model::Rows incomplete;
  model->signature->prepare_table(table, name, &incomplete);
  const engine::PredictionJob job =
      engine::make_prediction_job(table,
                                  incomplete,
                                  *model->signature,
                                  {.model = *model->served, .labelled = request.labelled});
  table = {};
  wire::JobAccepted accepted;
  accepted.job_id = submit(
      call, request, job, {.model = request.model, .inputs = {file.info.ref()}}, reservation);
  accepted.notes = call.backend.models.notes_on(reference, *model);
  accepted.warnings = job.notes;
  return accepted;
}

/// Makes a submission idempotent, even if its table or model is deleted before the retry.
template <class Request, wire::JobAccepted (*kAccept)(Call&, const Request&)>
wire::JobAccepted accept_once(Call& call, const Request& request) {
  Request named = request;
  if (named.job_id.empty() && !named.call_id.empty()) {
    named.job_id = "job-" + named.call_id.substr(0, 12);  // Of a digest: see with_own_call_id().
  }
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

}  // namespace

Routes data_routes() {
  return {
      body_route<wire::UploadRequest>(
          "POST /api/v1/data",
          "uploadData",
          "Upload a table as CSV or other delimited text, optionally gzip-compressed.",
          upload)
          .taking({kCsv})
          .taking({kBytes})
          .returning({kJson, "DataFile"}),
      route("GET /api/v1/data", "listData", "List uploaded tables.", list_data),
      route("POST /api/v1/data/{data_id}:describe",
            "describeData",
            "Infer a table's schema and report likely problems.",
            describe_data)
          .reading(),
      route("DELETE /api/v1/data/{data_id}",
            "deleteData",
            "Delete a table, keeping its jobs and models.",
            delete_data),
      route("POST /api/v1/jobs",
            "submitJob",
            "Train a model on a table.",
            accept_once<wire::TrainDataRequest, train_data>)
          .needing("data_id")
          .failing(404)
          .failing(503),
      route("POST /api/v1/jobs:predict",
            "submitJob.prediction",
            "Start a batch prediction job on a table.",
            accept_once<wire::PredictDataRequest, predict_data>)
          .needing("data_id")
          .needing("model")
          .failing(404)
          .failing(503),
  };
}

}  // namespace gradmill::coordinator::web
