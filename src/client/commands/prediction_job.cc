#include "client/commands/prediction_job.h"

#include <optional>
#include <ostream>
#include <sstream>
#include <string>

#include <nlohmann/json.hpp>
#include <wire/client_types.h>

#include "base/error.h"
#include "base/plain_text.h"
#include "base/program/exit_code.h"
#include "client/commands/job_following.h"
#include "client/commands/job_reference.h"
#include "client/commands/model_source.h"
#include "client/commands/prediction_fetching.h"
#include "client/commands/prediction_input.h"
#include "client/commands/prediction_output.h"
#include "client/commands/staging.h"
#include "client/commands/submission.h"
#include "client/report/json_output.h"
#include "client/report/output_file.h"
#include "client/request/program_name.h"
#include "client/request/store_path.h"
#include "client/sdk/files/cluster_training.h"
#include "client/sdk/files/input_download.h"
#include "client/sdk/link/lookups.h"
#include "model/evaluation/prediction_intervals.h"
#include "pipeline/predict/class_decision.h"
#include "pipeline/predict/prediction_job.h"
#include "pipeline/predict/stored_output.h"
#include "pipeline/stored_prediction.h"
#include "protocol/specification_check.h"
#include "wire/description.h"
#include "wire/json.h"
#include "wire/prediction_convert.h"
#include "wire/status_convert.h"

namespace gradmill::client {
namespace {

/// Returns the stored file that the job is to write, if --output names one.
StoredOutput stored_output_of(const PredictFileRequest& request, const ServedModel& model) {
  if (!is_remote_output(request.output)) {
    return {};
  }
  StoredOutput output = {pipeline::stored_output_name(request.output),
                         static_cast<std::uint32_t>(request.items.top),
                         request.rows.interval,
                         request.rows.threshold};
  pipeline::check_stored_output(output, model);
  return output;
}

Submission prediction_submission(const PredictFileRequest& request,
                                 StoredOutput output,
                                 pipeline::PredictionJob job) {
  SubmitOptions options = {.model = request.model,
                           .priority = request.priority,
                           .nodes = request.nodes,
                           .output = std::move(output),
                           .run = request.run};
  options.record_inputs(std::move(job.inputs), job.blobs);
  return {std::move(job.specification), std::move(job.blobs), std::move(options)};
}

struct InputFiles {
  std::vector<std::string> paths;
  std::vector<FileRef> stored;  ///< The files of which `paths` are copies, if there are any.
};

/// Reads and shards the input of a job, and prints the warnings about it.
Submission prepare_prediction(const PredictFileRequest& request,
                              InputFiles files,
                              const ServedModel& model,
                              bool embeds,
                              CoordinatorClient& link,
                              const Console& console) {
  const InputArguments arguments = {
      files.paths, request.items, request.rows, request.output, request.labelled};
  PredictionPlan plan = {embeds ? as_embedder(model) : model, request.batch_rows.value_or(0)};
  const StoredOutput output = stored_output_of(request, plan.model);
  const model::Signature signature = fetch_signature(link, model, arguments);
  const pipeline::PredictionInput input = read_input(arguments, plan.model, signature, console);
  plan.labelled = should_score(arguments, input, plan.model);
  pipeline::PredictionJob job = pipeline::make_prediction_job(input, signature, std::move(plan));
  console.warn(job.warnings);
  for (const std::string& path : files.paths) {
    drop_unread_files(files.stored, console.label_paths(path), path, model, input);
  }
  job.inputs = std::move(files.stored);
  return prediction_submission(request, output, std::move(job));
}

/// Leaves a large stored table to the nodes, and reads any other input here.
Submission prepare_file_prediction(const PredictFileRequest& request,
                                   const ServedModel& model,
                                   CoordinatorClient& link,
                                   const Console& console) {
  const StoredOutput output = stored_output_of(request, model);
  if (std::optional<pipeline::PredictionJob> job = pipeline::make_stored_prediction_job(
          {request.file, output, request.rows.keep, request.rows.reading},
          {model, request.batch_rows.value_or(0), request.labelled},
          cluster_resolvers(link, {}))) {
    reject_item_options(request.items, request.output, model);
    console.warn(job->warnings);
    return prediction_submission(request, output, *std::move(job));
  }
  Submission submission;
  std::string path = request.file;
  with_staged_inputs(
      {&path}, link, console, [&](const Console& labelled, const std::vector<FileRef>& inputs) {
        submission =
            prepare_prediction(request, {{path}, inputs}, model, /*embeds=*/false, link, labelled);
      });
  return submission;
}

/// Writes the predictions of the job that has ended. Returns the exit code.
int save(const PredictFileRequest& request, CoordinatorClient& link, const Console& console) {
  JobOutputRequest output;
  output.format = request.format;
  output.output = request.output;
  output.top = request.items.top;
  output.interval = request.rows.interval;
  output.threshold = request.rows.threshold;
  std::ostringstream discarded;  // The job summary replaces the report on the saved file.
  const Console quiet{discarded, console.err, console.columns, console.interrupted};
  return write_predictions(
      output, find_job(link, request.job), link, request.output == "-" ? console : quiet);
}

/// If a job with this id was already submitted with the same model reference, returns the version
/// that it used. This keeps resubmission idempotent after an alias has moved.
std::optional<std::string> earlier_version(const PredictFileRequest& request,
                                           CoordinatorClient& link) try {
  return wire::version_meant_by(request.model, find_job(link, request.job));
} catch (const Error& error) {
  if (error.code() != ErrorCode::kNotFound) {
    throw;
  }
  return std::nullopt;
}

/// Fetches the version that an existing job used. Throws Error(kInvalidInput) if it was deleted.
ServedModel model_of_job(const std::string& job,
                         const std::string& version,
                         CoordinatorClient& link) try {
  return find_served_model(link, version);
} catch (const Error& error) {
  if (error.code() != ErrorCode::kNotFound) {
    throw;
  }
  throw invalid_input("job " + job + " already exists and used " + version +
                      ", which was deleted; see " + program_name() + " job output " + job +
                      ", or use another --id");
}

/// Waits for a submitted job and writes its output. Returns the exit code.
int follow_and_save(const PredictFileRequest& request,
                    const Submission& submission,
                    CoordinatorClient& link,
                    const Console& console) {
  Progress progress(console.err, console.columns);
  const std::optional<FollowedJob> job =
      follow_submitted(link,
                       {.job = request.job,
                        .digest = job_digest(submission.specification),
                        .coordinators = request.coordinators},
                       progress,
                       console);
  if (!job) {
    return detach(request.job, request.coordinators, progress, console);
  }
  progress.finish();
  const Console summary{request.output == "-" ? console.err : console.out,
                        console.err,
                        console.columns,
                        console.interrupted};
  if (job->status.state == wire::JobState::SUCCEEDED && !request.output.empty() &&
      !job->status.prediction.__isset.output) {
    int code = program::kSucceeded;
    const bool is_written = try_write_output([&] { code = save(request, link, console); },
                                             "fetch the predictions with: " + program_name() +
                                                 " job output " + request.job + " --output FILE",
                                             console);
    if (code != program::kSucceeded) {
      return code;
    }
    if (!is_written) {
      static_cast<void>(show_result(*job, request.format, summary));
      return program::kJobFailed;
    }
  }
  const int code = show_result(*job, request.format, summary);
  if (code != program::kSucceeded && names_file(request.output) &&
      !submission.specification.prediction()->source) {
    console.notify(request.output,
                   " was not written; fetch the partial results with: ",
                   program_name() + " job output ",
                   request.job);
  }
  return code;
}

}  // namespace

int run(const PredictFileRequest& request, CoordinatorClient& link, const Console& console) {
  if (!is_remote_output(request.output)) {
    check_prediction_output(request.output);
  }
  check_job_id(request.job);
  // Pin one version for all rows, even if the alias moves in the meantime.
  const std::optional<std::string> earlier = earlier_version(request, link);
  const ServedModel model = earlier ? model_of_job(request.job, *earlier, link)
                                    : resolve_served_model(link, request.model);
  if (request.rows.interval) {  // Reject an unsuitable model before the job runs.
    static_cast<void>(
        evaluation::PredictionIntervals(fetch_model(link, model.file), *request.rows.interval));
  }
  static_cast<void>(pipeline::Threshold::parse(request.rows.threshold, model));
  const Submission submission = prepare_file_prediction(request, model, link, console);
  submit(link, request.job, submission);
  if (earlier && earlier != request.model) {
    console.notify("job ",
                   request.job,
                   " already exists and used ",
                   *earlier,
                   "; use another --id to predict again");
  } else if (reference_of(model) != request.model) {
    console.print_line("using ", reference_of(model));
  }
  if (!request.wait) {
    show_submitted(request.job, request.format, console);
    return program::kSucceeded;
  }
  const int code = follow_and_save(request, submission, link, console);
  if (code == program::kSucceeded && request.labelled && !request.rows.threshold.empty() &&
      !submission.specification.prediction()->source) {
    console.notify(
        "the job's accuracy is that of the model's own decision; to measure --threshold, use the "
        "predict command");
  }
  if (code == program::kSucceeded && request.output.empty() && pipeline::takes_items(model)) {
    console.print_line("job " + request.job + " succeeded; fetch the predictions with: " +
                       program_name() + " job output " + request.job);
  }
  return code;
}

int run_embedding_job(const EmbedRequest& request,
                      CoordinatorClient& link,
                      const Console& console) {
  check_job_id(request.job);
  PredictFileRequest job;
  job.coordinators = request.coordinators;
  job.format = request.format;
  job.model = request.model;
  job.job = request.job;
  job.output = request.output;
  job.run = request.run;
  job.priority = request.priority;
  job.nodes = request.nodes;
  job.items = request.items;
  const ServedModel model = resolve_served_model(link, request.model);
  const Submission submission = prepare_prediction(
      job, {request.paths, request.stored_inputs}, model, /*embeds=*/true, link, console);
  submit(link, job.job, submission);
  return follow_and_save(job, submission, link, console);
}

int run(const SetJobRequest& request, CoordinatorClient& link, const Console& console) {
  const std::string id = resolve_job_id(request.job, link);
  if (!request.batch_rows) {
    const wire::RunInfo changed = annotate_job(link, id, request.name, request.tags, request.note);
    if (request.format == Format::kJson) {
      write_json(console.out, wire::to_json(changed));
    } else {
      console.out << "job " << id << " (" << plain_line(changed.name) << "): updated\n"
                  << std::flush;
    }
    return program::kSucceeded;
  }
  const wire::GetJobResponse job = find_job(link, id);
  if (!job.status.__isset.prediction) {
    throw invalid_input("job " + id +
                        " trains a model; only the batch size of prediction jobs can be changed");
  }
  if (has_ended(job.status.state)) {
    throw invalid_input("job " + id + " has already ended: " + wire::enum_name(job.status.state));
  }
  link.call(&Service::setBatchRows, [&](auto& rpc_request) {
    rpc_request.job_id = id;
    rpc_request.batch_rows = static_cast<std::int32_t>(*request.batch_rows);
  });
  if (request.format == Format::kJson) {
    wire::BatchSizeSet shown;
    shown.job_id = id;
    shown.batch_size = *request.batch_rows;
    write_json(console.out, wire::to_json(shown));
  } else {
    console.out << "job " << id << ": batch size set to " << *request.batch_rows << " rows\n"
                << std::flush;
  }
  return program::kSucceeded;
}

}  // namespace gradmill::client
