// The batch prediction jobs of gradmill::Client.
#include <algorithm>
#include <iterator>

#include "base/random_id.h"
#include "base/staging_directory.h"
#include "client/sdk/api/session.h"
#include "client/sdk/files/cluster_training.h"
#include "client/sdk/files/input_download.h"
#include "client/sdk/files/local_file.h"
#include "client/sdk/link/cluster_model.h"
#include "client/sdk/link/lookups.h"
#include "gradmill/client.h"
#include "pipeline/predict/stored_output.h"
#include "pipeline/read/idx_images.h"
#include "pipeline/stored_prediction.h"
#include "protocol/specification_check.h"
#include "table/read/read_table.h"
#include "wire/job_convert.h"

namespace gradmill {
namespace {

/// Reads the local file or directory `path`, which is called `name` in the output and in messages.
pipeline::PredictionInput read_job_input(const std::string& path,
                                         const std::string& name,
                                         const std::vector<std::string>& keep,
                                         const ServedModel& model,
                                         const model::Signature& signature) {
  pipeline::PredictionInput input;
  if (model.backbone && model.backbone->input == InputKind::kImage) {
    input.items = pipeline::is_idx_image_file(path, table::local_files())
                      ? pipeline::read_idx_images(path, table::local_files())
                      : pipeline::list_images({path}, input.warnings);
    for (pipeline::Item& image : input.items) {
      if (image.name.starts_with(path)) {
        image.name.replace(0, path.size(), name);
      }
    }
  } else if (const auto [files, ignored] = table::list_tables(path);
             pipeline::reads_table_rows(model, files.front())) {
    return pipeline::identified_table_input(
        signature,
        table::read_tables({&path, 1}, pipeline::input_read_options(signature, {}, keep)),
        name,
        keep);
  } else {
    if (!ignored.empty()) {
      input.warnings.push_back(table::ignored_files_note(ignored));
    }
    for (const std::string& file : files) {
      std::ranges::move(pipeline::read_texts(file, signature, {}, input.warnings),
                        std::back_inserter(input.items));
    }
  }
  if (!keep.empty()) {
    throw invalid_option("keep", "it applies only to table rows");
  }
  return input;
}

/// Reads and shards the input in this process.
pipeline::PredictionJob read_prediction_job(const pipeline::StoredPrediction& request,
                                            const PredictionPlan& plan,
                                            client::CoordinatorClient& link) {
  const StagingDirectory staging;
  std::string path = request.path;
  std::string name = request.path;
  std::vector<FileRef> stored;
  if (client::is_remote_input(path)) {
    const client::InputCopy copy = client::download_input(link, path, staging.path());
    path = copy.path;
    name = copy.name;
    for (const wire::FileInfo& file : copy.files) {
      stored.push_back({file.name, file.version});
    }
  }
  const model::Signature signature = client::signature_of(link, plan.model);
  const pipeline::PredictionInput input =
      read_job_input(path, name, request.keep, plan.model, signature);
  client::drop_unread_files(stored, name, path, plan.model, input);
  pipeline::PredictionJob job = pipeline::make_prediction_job(input, signature, plan);
  job.inputs = std::move(stored);
  return job;
}

}  // namespace

AcceptedJob Client::submit_prediction(const std::string& reference,
                                      const std::string& data,
                                      const std::string& output,
                                      const PredictionJobOptions& options) const {
  const std::string id = options.id.empty() ? "job-" + random_id(12) : options.id;
  check_job_id(id);
  const pipeline::StoredPrediction request = {
      data,
      {pipeline::stored_output_name(output), options.top, options.interval, options.threshold},
      options.keep};
  return client::Session(options_).run(stop_, [&](client::CoordinatorClient& link) {
    const PredictionPlan plan = {.model = client::find_served_model(link, reference),
                                 .labelled = options.labelled};
    pipeline::check_stored_output(request.output, plan.model);
    std::optional<pipeline::PredictionJob> job =
        pipeline::make_stored_prediction_job(request, plan, client::cluster_resolvers(link, {}));
    if (!job) {
      job = read_prediction_job(request, plan, link);
    }
    SubmitOptions submission = {.model = reference,
                                .priority = {.level = options_.priority},
                                .nodes = options_.nodes,
                                .output = request.output,
                                .run = {options_.run_name, options_.tags, options_.note}};
    submission.record_inputs(job->inputs, job->blobs);
    link.submit(wire::to_wire(id, job->specification, submission),
                client::blob_source_of(job->specification, job->blobs),
                "job " + id + " may have been accepted");
    return AcceptedJob{id, job->warnings};
  });
}

}  // namespace gradmill
