#include "coordinator/api/job_submission.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "ml/hyperparameters.h"
#include "protocol/model_name.h"
#include "protocol/not_durable.h"
#include "table/read/formats/file_format.h"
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
  accepted.notes = job.schema.notes;
  accepted.warnings = job.schema.warnings;
  return accepted;
}

engine::TrainingOptions training_options_in(const wire::TrainDataRequest& request) {
  engine::TrainingOptions settings;
  settings.columns = wire::schema_options_from(request.columns);
  settings.class_weights.balanced = request.balanced;
  settings.feature_bytes_max = kEncodedBytesMax;
  settings.metric = request.metric;
  settings.effort = request.preset == wire::Preset::FAST       ? engine::Effort::kFast
                    : request.preset == wire::Preset::ACCURATE ? engine::Effort::kAccurate
                                                               : engine::Effort::kAuto;
  settings.rule = engine::default_recipe_rule();
  settings.rule.seed = wire::unsigned_from<std::uint32_t>(request.seed, "'seed'");
  const auto set = [&](const std::string& field, std::string_view key, double value) {
    if (value == 0) {
      return;
    }
    const ml::Hyperparameter& hyperparameter = *ml::find_hyperparameter(key);
    if (!hyperparameter.range.contains(value)) {
      throw invalid_input("'" + field + "' must be " + hyperparameter.range.description());
    }
    hyperparameter.set(settings.rule, value);
    settings.given.emplace(key);
  };
  set("search", "search", request.search);
  set("epochs", "epochs", request.epochs);
  set("batch_size", "batch-size", request.batch_size);
  set("learning_rate", "eta", request.learning_rate);
  if (request.budget_seconds != 0 && request.search != 0) {
    throw invalid_input(
        "'budget_seconds' and 'search' both set the size of the search; give only one");
  }
  settings.budget = std::chrono::seconds(
      wire::unsigned_from<std::uint32_t>(request.budget_seconds, "'budget_seconds'"));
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

engine::DataSet StoredTables::read() const {
  engine::DataSet data;
  data.files.training = {training_.info.name};
  data.training = uploads_.read(training_);
  if (!validation_.info.name.empty()) {
    data.files.validation = {validation_.info.name};
    data.validation = uploads_.read(validation_, table::options_like(data.training));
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
