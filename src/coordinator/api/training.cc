#include "coordinator/api/training.h"

#include "coordinator/api/backbones.h"
#include "coordinator/api/job_submission.h"
#include "model/model_target.h"
#include "pipeline/submission.h"
#include "protocol/backbone_name.h"
#include "protocol/model_name.h"
#include "table/profile/table_codec.h"
#include "wire/job_convert.h"
#include "wire/node_slots.h"
#include "wire/schema_convert.h"

namespace gradmill::coordinator::web {
namespace {

std::optional<wire::TableSchema> stored_schema(Coordinator& coordinator, const std::string& job) {
  const auto planned = coordinator.results().outputs(job).specification;
  const std::optional<BlobRef> schema =
      planned->is_training() ? planned->training().table.schema : std::nullopt;
  if (!schema) {
    return std::nullopt;
  }
  return wire::to_wire(table::decode_schema(*coordinator.blobs().get(*schema).bytes));
}

/// Returns the positive class of the champion that a job for `name` and `label` probably replaces,
/// or "" if there is none.
std::string registered_positive_class(Backend& backend,
                                      const std::string& name,
                                      const std::string& label) {
  for (const std::string& model : model::names_to_replace(name, label)) {
    const std::shared_ptr<const ModelVersion> champion = backend.coordinator.models().find(model);
    if (champion == nullptr || champion->labels.size() != 2) {
      continue;
    }
    const auto read = [&] {
      return formats::decode_model(backend.coordinator.results().get_blob(champion->file).bytes,
                                   model);
    };
    if (label.empty() || !model::is_other_column(read(), label)) {
      return champion->labels.at(champion->positive_class);
    }
  }
  return "";
}

}  // namespace

std::string stored_path(const std::string& name) {
  require_input(
      !is_web_url(name),
      "the coordinator does not fetch web addresses; upload the file, or use the command line");
  return name.starts_with(kStoreScheme) || is_s3_url(name) ? name
                                                           : std::string(kStoreScheme) + name;
}

pipeline::Resolvers coordinator_resolvers(Call& call, const NodeFilter& nodes) {
  Backend& backend = call.backend;
  pipeline::Resolvers resolvers;
  resolvers.stored_file = [&backend](const FileRef& ref) {
    const FileManifest file = backend.uploads.open(std::string(kStoreScheme) + ref.text());
    return pipeline::StoredFile{file.info.ref(), file.extents};
  };
  resolvers.stored_directory = [&files = backend.files](const std::string& prefix) {
    std::vector<pipeline::StoredFile> all;
    for (auto page = files.list(prefix, "", kFilesPerCallMax); !page.empty();
         page = files.list(prefix, page.back().name, kFilesPerCallMax)) {
      for (const FileVersion& file : page) {
        all.push_back({file.ref(), files.open(file.ref()).extents});
      }
    }
    return all;
  };
  resolvers.stored_blob = [&backend](const BlobRef& ref) {
    JobResults& results = backend.coordinator.results();
    return results.is_result(ref) ? results.get_blob(ref) : backend.files.read_chunk(ref);
  };
  resolvers.buckets = backend.coordinator.buckets();
  resolvers.backbone = [&backend, user = call.principal.user](const std::string& name) {
    return pipeline::registered_backbone(*backend.predictor.served(
        resolve_backbone(backend.coordinator, backend.preparations, name, user)));
  };
  resolvers.model = [&backend](const std::string& name) {
    const BlobRef file = backend.predictor.served(name)->file;
    return formats::decode_model(backend.coordinator.results().get_blob(file).bytes, name);
  };
  resolvers.check_finetune = [&backend, nodes] {
    wire::check_finetune_nodes(backend.coordinator.membership().nodes(), nodes);
  };
  resolvers.limits = {backend.uploads.bytes_max(), kEncodedBytesMax};
  return resolvers;
}

wire::JobAccepted submit_training(Call& call, const wire::TrainDataRequest& request) {
  pipeline::TrainingOptions options = pipeline::parse_training_options(request.options);
  Submission submission = submission_of(request, call.principal.user);
  if (options.budget.count() > 0) {
    options.slots =
        wire::usable_slots(call.backend.coordinator.membership().nodes(), submission.options.nodes);
  }
  wire::JobAccepted accepted;
  accepted.job_id = call.subject = submission.id;
  const pipeline::DataPaths paths = {
      {stored_path(request.data_id)},
      request.validation_id.empty() ? "" : stored_path(request.validation_id)};
  submission.options.model =
      request.model.empty() ? pipeline::default_model_name(paths.training.front()) : request.model;
  submission.options.has_default_name = request.model.empty();
  check_model_name(submission.options.model);
  submission.options.run.record_training(paths.training.front(), options.values);
  options.precedent.positive_class =
      registered_positive_class(call.backend, submission.options.model, options.columns.label);
  options.stop = call.abandoned();
  pipeline::TrainingJob job = pipeline::create_training_job(
      paths, options, coordinator_resolvers(call, submission.options.nodes));
  submission.options.record_inputs(job.inputs, job.blobs);
  submit_job(
      call.backend.coordinator, submission, job.specification, job.blobs, job.deferred_blobs);
  for (const std::string& path : {paths.training.front(), paths.validation}) {
    call.bucket_use += is_s3_url(path) ? " reads " + path : "";
  }
  return accepted;
}

wire::DataDescription describe_stored_images(Call& call, const wire::DescribeDataRequest& request) {
  const std::string path = stored_path(request.data_id);
  pipeline::TrainingOptions options = pipeline::parse_training_options(request.options);
  options.backbone = default_image_backbone();  // IDX files are then images, not tables.
  // A small IDX file can expand to a gigabyte of pixels.
  const Uploads::Reservation reservation(call.backend.uploads, call.caller(), UINT64_MAX);
  const std::optional<table::Schema> schema =
      pipeline::describe_image_folders({{path}}, options, coordinator_resolvers(call, {}));
  if (!schema) {
    throw invalid_input(
        quoted_name(path) +
        " has no folders of images or IDX files; to describe a table, name its file");
  }
  wire::DataDescription description;
  description.file.data_id = path;
  description.file.name = is_s3_url(path) ? path : path.substr(kStoreScheme.size());
  description.model = pipeline::default_model_name(path);
  description.__set_schema(wire::to_wire(*schema));
  return description;
}

wire::JobAccepted await_plan(Call& call, wire::JobAccepted accepted) {
  constexpr std::chrono::seconds kWaitMax{30};
  const TimePoint deadline = TimePoint::clock::now() + kWaitMax;
  Coordinator& coordinator = call.backend.coordinator;
  wire::JobStatus status;
  try {
    do {
      status = coordinator.jobs().follow(
          {accepted.job_id, static_cast<std::uint64_t>(status.revision), kRoundsMax},
          std::chrono::seconds(1));
    } while (status.state == wire::JobState::RUNNING && status.stage == "reading" &&
             TimePoint::clock::now() < deadline);
    if (const std::optional<wire::TableSchema> schema =
            stored_schema(coordinator, accepted.job_id)) {
      accepted.notes = schema->notes;
      accepted.warnings = schema->warnings;
    }
  } catch (const Error&) {
    // The job is durable, even if it has since been deleted or the leader is stopping.
  }
  if (status.state == wire::JobState::FAILED && status.stage != "fitting") {
    throw wire::job_error(status);
  }
  return accepted;
}

wire::TableSchema job_schema(Call& call, const wire::GetJobRequest& request) {
  if (std::optional<wire::TableSchema> schema =
          stored_schema(call.backend.coordinator, request.job_id)) {
    return *std::move(schema);
  }
  throw Error(ErrorCode::kNotFound,
              "job " + request.job_id + " has not read any training data on the coordinator");
}

}  // namespace gradmill::coordinator::web
