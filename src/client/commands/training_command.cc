#include "client/commands/training_command.h"

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/durable_file.h"
#include "base/error.h"
#include "base/processors.h"
#include "client/commands/job_following.h"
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
#include "engine/budget.h"
#include "engine/local_training.h"
#include "exchange/model_format.h"
#include "program/exit_code.h"
#include "protocol/model_name.h"
#include "protocol/specification_check.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

/// Keeps the last good weights of a job that failed after a finished round.
void rescue_model(const std::string& path,
                  const JobSpecification& specification,
                  const FollowedJob& job,
                  CoordinatorClient& link,
                  const Console& console) {
  const wire::RoundReport* const round = result_round(job);
  if (round == nullptr || !job.status.__isset.parameters_sha256) {
    console.tell("no round was finished; ", path, " is not written");
    return;
  }
  std::string outcome = " are in " + path;
  try {
    const Blob weights = find_weights(link, job.status);
    write_model(path, specification, job, weights);
    confirm_weights(link, weights.ref);
  } catch (const Error& error) {
    outcome = std::string(" could not be saved: ") + error.what();
  }
  console.tell("the weights of round ", round->round, outcome);
}

/// What the job writes may replace nothing that it was made from.
void check_outputs(const TrainRequest& request, const engine::DataFiles& data) {
  for (const auto* const files : {&data.training, &data.validation}) {
    for (const std::string& file : *files) {
      check_is_no_part_of("--output", request.output, file);
      check_is_no_part_of("--timing", request.timing, file);
    }
  }
  check_is_another("--timing", request.timing, request.init_from, "the model to start from");
  check_is_another("--timing", request.timing, request.output, "what --output names");
  if (exchange::names_format(request.timing) || exchange::is_own_model(request.timing)) {
    throw invalid_input("--timing: '" + request.timing +
                        "' is a model, or named as one; write to another file");
  }
}

/// What the user calls the model, or the table.
std::string model_of(const TrainRequest& request) {
  std::string name =
      request.model.empty() ? engine::name_of_table(request.tables.front()) : request.model;
  try {
    check_model_name(name);
  } catch (const Error&) {
    throw invalid_input("the model cannot be called " + quoted_name(name) +
                        ", as the data are; give it a name with --model");
  }
  return name;
}

int threads_of(const TrainRequest& request) {
  return request.threads > 0 ? request.threads : usable_processors();
}

/// How many tasks the nodes really work on at once: those on the coordinator's own machine may have
/// more slots together than that has processors. Nodes count as fast and as large as this machine.
int tasks_at_once(CoordinatorClient& link) {
  int near = 0;
  int far = 0;
  for (const wire::NodeStatus& node : find_nodes(link)) {
    const std::optional<Address> address = parse_address(node.node);
    (address && is_loopback(address->host) ? near : far) +=
        node.state == wire::NodeState::ALIVE ? node.slots : 0;
  }
  return far + std::min(near, usable_processors());
}

/// The time of a search counts for each task that can run at once.
engine::TrainingWishes wishes_of(const TrainRequest& request, CoordinatorClient& link) {
  engine::TrainingWishes wishes = static_cast<const engine::TrainingWishes&>(request);
  if (std::error_code failure; !request.init_from.empty() &&
                               !std::filesystem::is_regular_file(request.init_from, failure) &&
                               exchange::is_own_model(request.init_from + ".safetensors")) {
    wishes.init_from += ".safetensors";
  }
  if (request.time.count() > 0) {
    const int slots = request.is_local ? threads_of(request) : tasks_at_once(link);
    wishes.budget = request.time * std::max(1, slots);
    wishes.given.erase("search");
    wishes.rule.search = 0;
  }
  return wishes;
}

Progress progress_of(const engine::TrainingJob& job, const Console& console) {
  Progress progress(console.err, console.columns);
  if (const ml::TrainingRule& rule = job.specification.training().rule; rule.search > 0) {
    progress.weigh_rounds(engine::costs_of_fits(rule, job.schema.rows));
  }
  return progress;
}

void add_what_was_submitted(FollowedJob& followed, const engine::TrainingJob& job) {
  followed.table = job.schema;
  candidates_in_json(job.specification.training().rule, followed.rounds)
      .get_to(followed.candidates);
  followed.is_cross_validated = job.specification.training().validation.empty();
}

/// Runs the job in this process, and tells of it in `followed` as a coordinator would. It takes
/// the blobs out of the job.
engine::LocalResult follow_here(engine::TrainingJob& job,
                                int threads,
                                FollowedJob& followed,
                                Progress& progress,
                                const Console& console) {
  const TrainingPlan& plan = job.specification.training();
  wire::JobStatus& status = followed.status;
  status.kind = plan.rule.search > 0 ? "search" : plan.is_ensemble() ? "ensemble" : "training";
  status.state = wire::JobState::RUNNING;
  status.rounds = static_cast<std::int32_t>(plan.rounds);
  status.exact = true;
  status.job_digest = wire::to_wire(job_digest(job.specification));
  progress.show(followed);
  const auto show = [&](const engine::LocalRound& round) {
    wire::RoundReport& report = followed.rounds.emplace_back();
    status.round = report.round = static_cast<std::int32_t>(round.round);
    report.seconds = round.seconds;
    report.tasks.emplace_back().loss = round.loss;
    if (round.validation_error) {
      report.__set_validation_error(*round.validation_error);
    }
    status.__set_seconds(status.seconds + round.seconds);
    progress.show(followed);
  };
  engine::LocalResult result = engine::train_locally(
      {job.specification, std::exchange(job.blobs, {}), {}}, {threads, console.stop, show});
  status.state = wire::JobState::SUCCEEDED;
  status.reason = "succeeded";
  if (plan.takes_best_round()) {
    status.__set_best_round(static_cast<std::int32_t>(result.outcome.round));
  }
  status.__set_parameters_sha256(wire::to_wire(result.weights.ref.digest));
  status.parameters_bytes = static_cast<std::int64_t>(result.weights.ref.bytes);
  status.metrics = result.outcome.metrics;
  status.doubt = result.doubt;
  progress.show(followed);
  progress.finish();
  return result;
}

/// Before the training, and again after it: somebody may have taken the name meanwhile.
void check_output(const TrainRequest& request) {
  request.output_is_guarded ? check_guarded_output(request.output)
                            : check_model_output(request.output);
}

/// Where the whole model goes; `before` is when the output was written_at() as the training began.
std::string final_output(const TrainRequest& request,
                         std::filesystem::file_time_type before,
                         const Console& console) {
  std::string path =
      request.output_is_default ? place_of_whole(request.output, before).string() : request.output;
  if (path != request.output) {
    console.say("another model has come to " + request.output +
                " meanwhile, and stays; this one goes to " + path);
  }
  return path;
}

/// Writes a model that nobody else has. If that fails it is kept elsewhere, and the error says
/// where.
void write_only_copy(const TrainRequest& request,
                     const std::filesystem::path& path,
                     const JobSpecification& specification,
                     const FollowedJob& job,
                     const Blob& weights) try {
  if (path == request.output) {
    check_output(request);
  }
  write_model(path, specification, job, weights);
} catch (const Error& error) {
  const std::optional<std::filesystem::path> kept = keep_model(specification, job, weights);
  throw Error(ErrorCode::kFailed,
              error.what() + (kept ? "; the model is kept in " + kept->string()
                                   : "; nor could the model be kept in TMPDIR or /tmp"));
}

int train_here(const TrainRequest& request,
               std::filesystem::file_time_type before,
               engine::TrainingJob& job,
               const Console& console) {
  write_summary(console.err, job.schema);
  FollowedJob followed;
  Progress progress = progress_of(job, console);
  const engine::LocalResult result =
      follow_here(job, threads_of(request), followed, progress, console);
  if (result.diverged) {
    throw Error(ErrorCode::kFailed,
                "the training diverged: its loss is no longer finite; a smaller --eta may help; " +
                    request.output + " is not written");
  }
  if (result.outcome.round == 0) {
    throw Error(ErrorCode::kFailed,
                "ended before anything was learned; " + request.output + " is not written");
  }
  const bool is_whole = !console.interrupted;  // A signal from here on comes too late.
  Descriptor lock = lock_folder_of(request.output);
  if (is_whole) {
    const std::string path = final_output(request, before, console);
    write_only_copy(request, path, job.specification, followed, result.weights);
    lock.close();
    followed.output = path;
    add_what_was_submitted(followed, job);
    return show_end(followed, request.format, progress, console);
  }
  const std::filesystem::path path = place_of_partial(request.output);
  write_only_copy(request, path, job.specification, followed, result.weights);
  console.tell("ended early; ",
               path.string(),
               " has the model after ",
               followed.step(),
               ' ',
               result.outcome.round,
               " of ",
               followed.status.rounds,
               ": ",
               metrics_text(result.outcome.metrics));
  return program::kDetached;
}

/// Writes the model of a job that has succeeded, and returns the path that it went to.
std::string fetch_model(const TrainRequest& request,
                        std::filesystem::file_time_type before,
                        const JobSpecification& specification,
                        const FollowedJob& job,
                        CoordinatorClient& link,
                        const Console& console) {
  const Blob weights = find_weights(link, job.status);
  Descriptor lock = lock_folder_of(request.output);
  check_output(request);
  std::string path = final_output(request, before, console);
  write_model(path, specification, job, weights);
  lock.close();
  confirm_weights(link, weights.ref);
  return path;
}

int train_there(const TrainRequest& request,
                std::filesystem::file_time_type before,
                const engine::TrainingJob& made,
                CoordinatorClient& link,
                const Console& console) {
  const Submission submission = {
      made.specification, made.blobs, {.model = model_of(request), .priority = request.priority}};
  submit(link, request.job, submission);
  write_summary(console.err, made.schema);
  if (!request.wait) {
    show_submitted(request.job, request.format, console);
    return program::kSucceeded;
  }

  Progress progress = progress_of(made, console);
  std::optional<FollowedJob> job = follow_submitted(
      link,
      {.job = request.job,
       .digest = job_digest(submission.specification),
       .coordinator = request.coordinator,
       .with_tasks = !request.timing.empty() || made.specification.training().rule.search > 0,
       .model = submission.options.model},
      progress,
      console);
  if (!job) {
    return detach(request.job, request.coordinator, progress, console);
  }
  progress.finish();
  add_what_was_submitted(*job, made);
  bool is_written = true;
  if (!request.timing.empty()) {
    const std::string csv = timing_csv(job->rounds);
    const std::string_view part = csv;
    is_written = tell_of_failure(
        [&] {
          write_file_durably(request.timing, {&part, 1});
        },
        "the job has ended all the same",
        console);
  }
  if (job->status.state == wire::JobState::SUCCEEDED && !request.output.empty()) {
    const bool has_model = tell_of_failure(
        [&] {
          job->output = fetch_model(request, before, submission.specification, *job, link, console);
        },
        "the model comes also with: " + program_name() + " job output " + request.job +
            " --output FILE",
        console);
    is_written = is_written && has_model;
  }
  if (job->status.state == wire::JobState::SUCCEEDED && job->status.registered.empty()) {
    console.tell("the result is no version of ",
                 submission.options.model,
                 ": it was deleted, or the coordinator's log says why; it comes with: ",
                 program_name(),
                 " job output ",
                 request.job,
                 " --output FILE");
  }
  int code = show_end(*job, request.format, progress, console);
  if (code == program::kSucceeded && !is_written) {
    code = program::kJobFailed;
  }
  if (job->status.state == wire::JobState::FAILED && !request.output.empty() &&
      !request.output_is_guarded) {
    rescue_model(place_of_partial(request.output), submission.specification, *job, link, console);
  }
  return code;
}

}  // namespace

int run(const TrainRequest& request, CoordinatorClient& link, const Console& console) {
  check_output(request);
  const std::filesystem::file_time_type before = written_at(request.output);
  check_writable("--timing", request.timing);
  check_job_id(request.job);
  const engine::DataFiles files = engine::find_data_files(request.tables, request.validation);
  check_outputs(request, files);
  engine::TrainingJob job =
      engine::make_training_job(engine::read_data_set(files), wishes_of(request, link));
  if (std::error_code failure;
      request.output_is_guarded && std::filesystem::exists(request.output, failure)) {
    job.schema.notes.push_back("the model in " + request.output +
                               " is replaced once this one is whole; --output FILE names another");
  }
  return request.is_local ? train_here(request, before, job, console)
                          : train_there(request, before, job, link, console);
}

}  // namespace gradmill::client
