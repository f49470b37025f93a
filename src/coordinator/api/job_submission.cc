#include "coordinator/api/job_submission.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "protocol/model_name.h"
#include "protocol/not_durable.h"
#include "table/read/formats/file_format.h"
#include "wire/diagnostic_convert.h"
#include "wire/schema_convert.h"

namespace gradmill::coordinator::web {

void submit_job(Coordinator& coordinator,
                const Submission& submission,
                const JobSpecification& specification,
                std::span<const Blob> blobs) {
  const BlobPin pin = coordinator.blobs().pin(specification.blobs());
  for (bool has_uploaded = false;;) {
    try {
      const std::vector<Digest> missing = coordinator.submissions().submit(
          submission.id, specification, submission.options, submission.call_id);
      if (missing.empty()) {
        return;
      }
      if (std::exchange(has_uploaded, true)) {
        throw Error(ErrorCode::kUnavailable,
                    "the job's data cannot be read back from the store; try again");
      }
      for (const Blob& input : blobs) {
        if (std::ranges::find(missing, input.ref.digest) != missing.end()) {
          coordinator.blobs().put(input);
        }
      }
    } catch (const NotDurableYet&) {
      if (submission.is_retryable) {
        throw;
      }
      if (submission.reservation != nullptr) {
        submission.reservation->release();
      }
    }
  }
}

wire::JobAccepted submit_training(Coordinator& coordinator,
                                  const Submission& submission,
                                  const engine::TrainingJob& job) {
  submit_job(coordinator, submission, job.specification, job.blobs);
  wire::JobAccepted accepted;
  accepted.job_id = submission.id;
  accepted.notes = wire::to_wire(job.schema.notes);
  accepted.warnings = wire::to_wire(job.schema.warnings);
  return accepted;
}

engine::TrainingOptions training_options_in(const wire::TrainDataRequest& request) {
  engine::TrainingOptions settings = engine::parse_training_options(request.options);
  if (!settings.init_from.empty() || !settings.backbone.empty()) {  // Never open a caller's path.
    throw invalid_input("this route supports neither 'init_from' nor 'backbone'");
  }
  settings.feature_bytes_max = kEncodedBytesMax;
  return settings;
}

std::string model_name_in(const wire::TrainDataRequest& request) {
  std::string name = request.model;
  if (name.empty()) {
    const std::string& data = request.data_id;
    const std::filesystem::path path =
        parse_file_ref(data.substr(0, data.find_last_not_of('/') + 1)).name;
    name = std::filesystem::path(table::uncompressed_name(path)).stem();
    std::replace(name.begin(), name.end(), '@', '_');
    name.erase(0, name.find_first_not_of("-."));
    name = name.empty() ? "model" : name;
  }
  check_model_name(name);
  return name;
}

std::vector<std::string> names_in(const table::Table& table) {
  std::vector<std::string> names;
  for (const table::Column& column : table.columns) {
    names.push_back(column.name);
  }
  return names;
}

StoredTables::StoredTables(Uploads& uploads,
                           const std::string& caller,
                           const wire::TrainDataRequest& request)
    : uploads_(uploads),
      training_(uploads.open(request.data_id)),
      validation_(request.validation_id.empty() ? FileManifest()
                                                : uploads.open(request.validation_id)),
      reservation_(uploads,
                   caller,
                   uploads.bytes_to_reserve(training_) + uploads.bytes_to_reserve(validation_)) {}

engine::DataSet StoredTables::read(const table::ReadOptions& options) const {
  engine::DataSet data;
  data.files.training = {training_.info.name};
  data.training = uploads_.read(training_, options);
  if (!validation_.info.name.empty()) {
    data.files.validation = {validation_.info.name};
    data.validation = uploads_.read(validation_, table::options_like(data.training, options));
  }
  return data;
}

std::vector<FileRef> StoredTables::inputs() const {
  std::vector<FileRef> files = {training_.info.ref()};
  if (!validation_.info.name.empty()) {
    files.push_back(validation_.info.ref());
  }
  return files;
}

}  // namespace gradmill::coordinator::web
