#include "client/commands/training_command.h"

#include <filesystem>
#include <optional>
#include <string>
#include <utility>

#include "base/error.h"
#include "base/processors.h"
#include "base/program/exit_code.h"
#include "client/commands/head_preparation.h"
#include "client/commands/job_following.h"
#include "client/commands/local_job.h"
#include "client/commands/model_source.h"
#include "client/commands/staging.h"
#include "client/commands/submission.h"
#include "client/link/lookups.h"
#include "client/report/candidate_table.h"
#include "client/report/metric_output.h"
#include "client/report/model_output.h"
#include "client/report/output_file.h"
#include "client/report/progress.h"
#include "client/report/report.h"
#include "client/report/schema_table.h"
#include "client/request/program_name.h"
#include "model/evaluation/trained_model.h"
#include "model/exchange/model_format.h"
#include "model/signature.h"
#include "protocol/model_name.h"
#include "protocol/specification_check.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

/// Saves the last good weights of a job that failed after completing at least one round.
void save_last_good_weights(const std::string& path,
                            const JobSpecification& specification,
                            const FollowedJob& job,
                            CoordinatorClient& link,
                            const Console& console) {
  const wire::RoundReport* const round = result_round(job);
  if (round == nullptr || !job.status.__isset.parameters_sha256) {
    console.notify("no round was completed; ", path, " was not written");
    return;
  }
  std::string outcome;
  try {
    const Blob weights = fetch_weights(link, job.status);
    outcome =
        " were saved to " + save_output(path, link, console, [&](const std::string& local) {
          write_model(local, specification, job, {weights, fetch_backbone(link, specification)});
        });
    acknowledge_weights(link, weights.ref);
  } catch (const Error& error) {
    outcome = std::string(" could not be saved: ") + error.what();
  }
  console.notify("the weights of round ", round->round, outcome);
}

/// Rejects output paths that would overwrite the job's inputs or each other.
void check_outputs(const TrainRequest& request, const engine::DataFiles& data) {
  for (const auto* const files : {&data.training, &data.validation}) {
    for (const std::string& file : *files) {
      check_not_input_file("--output", request.output, file);
      check_not_input_file("--timing", request.timing, file);
    }
  }
  check_distinct_file("--timing", request.timing, request.init_from, "the --init-from model");
  check_distinct_file("--timing", request.timing, request.output, "also the --output file");
  if (exchange::has_model_extension(request.timing) ||
      exchange::is_gradmill_model(request.timing)) {
    throw invalid_input("--timing: '" + request.timing +
                        "' is a model or has a model extension; write to another file");
  }
}

/// Returns the name under which to register the model: --model, or else the name of the table.
std::string model_of(const TrainRequest& request) {
  std::string name =
      request.model.empty() ? engine::default_model_name(request.tables.front()) : request.model;
  try {
    check_model_name(name);
  } catch (const Error&) {
    throw invalid_input("the data set's name " + quoted_name(name) +
                        " is not a valid model name; choose one with --model");
  }
  return name;
}

SubmitOptions submit_options_of(const TrainRequest& request, const Console& console) {
  SubmitOptions options = {.model = model_of(request),
                           .priority = request.priority,
                           .inputs = request.stored_inputs,
                           .nodes = request.nodes};
  if (options.inputs.size() > kFilesPerCallMax) {
    console.print_line("warning: the lineage records only the first ", kFilesPerCallMax, " files");
    options.inputs.resize(kFilesPerCallMax);
  }
  return options;
}

int threads_of(const TrainRequest& request) {
  return request.threads > 0 ? request.threads : usable_processors();
}

engine::TrainingOptions make_training_options(const TrainRequest& request) {
  engine::TrainingOptions options = static_cast<const engine::TrainingOptions&>(request);
  if (std::error_code failure; !request.init_from.empty() &&
                               !std::filesystem::is_regular_file(request.init_from, failure) &&
                               exchange::is_gradmill_model(request.init_from + ".safetensors")) {
    options.init_from += ".safetensors";
  }
  return options;
}

struct PreparedTraining {
  engine::TrainingJob job;
  SharedBytes backbone{};  ///< Set if a head is trained locally.
};

/// A warm start keeps the model's encoder, so its tables are parsed like the model's.
table::ReadOptions training_read_options(const TrainRequest& request) {
  table::ReadOptions options = request.reading;
  if (const std::string file = make_training_options(request).init_from; !file.empty()) {
    const auto signature = model::Signature::of(exchange::read_model_file(file), file);
    options.format = options.format.with_defaults(signature.encoder.header().format);
  }
  return options;
}

/// Reads the data and builds the job, which includes the feature extraction for a head.
PreparedTraining prepare_training(const TrainRequest& request,
                                  CoordinatorClient& link,
                                  const Console& console) {
  if (const std::optional<TrainingImages> images = find_training_images(request)) {
    check_outputs(request, {});
    const OpenedBackbone backbone = open_backbone(request, threads_of(request), link, console);
    return {engine::make_image_training_job(images->training,
                                            images->validation,
                                            make_training_options(request),
                                            backbone.extractor),
            backbone.file};
  }
  const engine::DataFiles files = engine::find_data_files(request.tables, request.validation);
  check_outputs(request, files);
  engine::DataSet data = engine::read_data_set(files, training_read_options(request));
  const engine::TrainingOptions options = make_training_options(request);
  if (request.backbone.empty()) {
    return {engine::make_training_job(std::move(data), options)};
  }
  const OpenedBackbone backbone = open_backbone(request, threads_of(request), link, console);
  return {engine::make_text_training_job(std::move(data), options, backbone.extractor),
          backbone.file};
}

void add_submission_details(FollowedJob& followed, const engine::TrainingJob& job) {
  followed.table = job.schema;
  candidates_to_json(job.specification.training(), followed.rounds).get_to(followed.candidates);
  followed.validation = validation_method(job.specification.training());
  followed.reports_epochs = job.specification.training().table.backbone.has_value();
}

/// Validates --output. Called again after training, because a file may have appeared since.
void check_output(const TrainRequest& request) {
  request.output_is_guarded ? check_guarded_output(request.output)
                            : check_model_output(request.output);
}

/// Moves a default output away from the model of another table, and adds a warning to `job`.
TrainRequest with_safe_output(TrainRequest request, engine::TrainingJob& job) {
  if (!request.output_is_default) {
    return request;
  }
  const std::string path =
      default_model_path(request.output, job.specification.training().table.fingerprint);
  if (path != request.output) {
    job.schema.warnings.push_back(
        {.code = "output_renamed",
         .message =
             request.output + " is not a model of this table, so the new model is saved to " + path,
         .remedy = {"output", request.output, "to replace it, use {}"}});
    request.output = path;
  }
  return request;
}

/// Chooses the path of the finished model. `before` is the output's mtime when training started.
std::string final_output(const TrainRequest& request,
                         std::filesystem::file_time_type before,
                         const Console& console) {
  std::string path = request.output_is_default ? final_model_path(request.output, before).string()
                                               : request.output;
  if (path != request.output) {
    console.print_line("another model was saved to " + request.output +
                       " during training; saving this model to " + path);
  }
  return path;
}

/// Saves a locally trained model. No other copy exists, so on failure the model is saved to a
/// temporary directory, which the error names.
void write_model_with_fallback(const TrainRequest& request,
                               const std::filesystem::path& path,
                               const JobSpecification& specification,
                               const FollowedJob& job,
                               const ModelWeights& weights) try {
  if (path == request.output) {
    check_output(request);
  }
  write_model(path, specification, job, weights);
} catch (const Error& error) {
  const std::optional<std::filesystem::path> kept =
      write_model_to_temp(specification, job, weights);
  throw Error(ErrorCode::kFailed,
              error.what() + (kept ? "; the model was saved instead to " + kept->string()
                                   : "; saving the model to TMPDIR or /tmp also failed"));
}

int train_in_process(const TrainRequest& request,
                     std::filesystem::file_time_type before,
                     engine::TrainingJob& job,
                     const SharedBytes& backbone,
                     const Console& console) {
  write_summary(console.err, job.schema);
  FollowedJob followed;
  const engine::LocalResult result = run_local_job(job, threads_of(request), followed, console);
  if (result.diverged) {
    throw Error(ErrorCode::kFailed,
                "training diverged: the loss is not finite; try a smaller --learning-rate; " +
                    request.output + " was not written");
  }
  if (result.outcome.round == 0) {
    throw Error(
        ErrorCode::kFailed,
        "training stopped before producing a model; " + request.output + " was not written");
  }
  const ModelWeights weights = {result.weights, backbone, result.outcome.residuals};
  const bool is_complete = !console.interrupted;  // A later signal no longer affects the result.
  Descriptor lock = lock_parent_directory(request.output);
  if (is_complete) {
    const std::string path = final_output(request, before, console);
    write_model_with_fallback(request, path, job.specification, followed, weights);
    lock.close();
    followed.output = path;
    add_submission_details(followed, job);
    return show_result(followed, request.format, console);
  }
  const std::filesystem::path path = partial_model_path(request.output);
  write_model_with_fallback(request, path, job.specification, followed, weights);
  console.notify("training interrupted; ",
                 path.string(),
                 " contains the model after ",
                 followed.step(),
                 ' ',
                 result.outcome.round,
                 " of ",
                 followed.status.rounds,
                 ": ",
                 metrics_text(result.outcome.metrics));
  return program::kDetached;
}

/// The parts of a model that are known before its job ends.
struct ExpectedModel {
  const JobSpecification& specification;
  SharedBytes backbone;  ///< Null unless it is cached.
};

/// Downloads and saves the model of a successful job. Returns the path that was written.
std::string fetch_model(const TrainRequest& request,
                        std::filesystem::file_time_type before,
                        const ExpectedModel& model,
                        const FollowedJob& job,
                        CoordinatorClient& link,
                        const Console& console) {
  const Blob weights = fetch_weights(link, job.status);
  const SharedBytes backbone =
      model.backbone ? model.backbone : fetch_backbone(link, model.specification);
  const std::string residuals = fetch_residuals(link, model.specification.training(), job.status);
  Descriptor lock = lock_parent_directory(request.output);
  check_output(request);
  std::string path = save_output(
      final_output(request, before, console), link, console, [&](const std::string& local) {
        write_model(local, model.specification, job, {weights, backbone, residuals});
      });
  lock.close();
  acknowledge_weights(link, weights.ref);
  return path;
}

int train_on_cluster(const TrainRequest& request,
                     std::filesystem::file_time_type before,
                     const engine::TrainingJob& prepared,
                     CoordinatorClient& link,
                     const Console& console) {
  const Submission submission = {
      prepared.specification, prepared.blobs, submit_options_of(request, console)};
  submit(link, request.job, submission);
  write_summary(console.err, prepared.schema);
  if (!request.wait) {
    show_submitted(request.job, request.format, console);
    return program::kSucceeded;
  }

  // Verify the cached backbone now, while the nodes train.
  const ExpectedModel model = {prepared.specification,
                               find_cached_backbone(prepared.specification)};
  const TrainingPlan& plan = prepared.specification.training();
  Progress progress(console.err, console.columns);
  std::optional<FollowedJob> job = follow_submitted(
      link,
      {.job = request.job,
       .digest = job_digest(submission.specification),
       .coordinators = request.coordinators,
       .with_tasks = !request.timing.empty() || plan.rule.search > 0 || plan.table.backbone,
       .model = submission.options.model},
      progress,
      console);
  if (!job) {
    return detach(request.job, request.coordinators, progress, console);
  }
  progress.finish();
  add_submission_details(*job, prepared);
  bool is_written = true;
  if (!request.timing.empty()) {
    is_written = try_write_output(
        [&] { save_output(request.timing, link, console, timing_csv(job->rounds)); },
        "the job's result is not affected",
        console);
  }
  if (job->status.state == wire::JobState::SUCCEEDED && !request.output.empty()) {
    const bool has_model = try_write_output(
        [&] { job->output = fetch_model(request, before, model, *job, link, console); },
        "fetch the model with: " + program_name() + " job output " + request.job + " --output FILE",
        console);
    is_written = is_written && has_model;
  }
  if (job->status.state == wire::JobState::SUCCEEDED && job->status.registered.empty()) {
    console.notify("the result is not registered as a version of ",
                   submission.options.model,
                   " (it was deleted, or see the coordinator's log); fetch it with: ",
                   program_name(),
                   " job output ",
                   request.job,
                   " --output FILE");
  }
  int code = show_result(*job, request.format, console);
  if (code == program::kSucceeded && !is_written) {
    code = program::kJobFailed;
  }
  if (job->status.state == wire::JobState::FAILED && !request.output.empty() &&
      !request.output_is_guarded) {
    save_last_good_weights(
        partial_model_path(request.output), submission.specification, *job, link, console);
  }
  return code;
}

}  // namespace

int run(const TrainRequest& given, CoordinatorClient& link, const Console& console) {
  check_output(given);
  std::filesystem::file_time_type before = modification_time(given.output);
  check_writable("--timing", given.timing);
  check_job_id(given.job);
  auto [job, backbone] = prepare_training(given, link, console);
  const TrainRequest request = with_safe_output(given, job);
  if (request.output != given.output) {
    before = modification_time(request.output);
  }
  exchange::check_exportable(evaluation::untrained_model(job.specification), request.output);
  if (std::error_code failure;
      request.output_is_guarded && std::filesystem::exists(request.output, failure)) {
    job.schema.notes.push_back(
        {.code = "output_replaced",
         .message = "the model in " + request.output + " will be replaced when training completes",
         .remedy = {.option = "output", .advice = "choose another {} to keep it"}});
  }
  label_paths(job.schema, console);
  return request.is_local ? train_in_process(request, before, job, backbone, console)
                          : train_on_cluster(request, before, job, link, console);
}

}  // namespace gradmill::client
