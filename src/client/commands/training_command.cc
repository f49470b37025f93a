#include "client/commands/training_command.h"

#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/local/own_buckets.h"
#include "base/error.h"
#include "base/processors.h"
#include "base/program/exit_code.h"
#include "client/commands/job_following.h"
#include "client/commands/local_job.h"
#include "client/commands/model_replacement.h"
#include "client/commands/quick_exit.h"
#include "client/commands/staging.h"
#include "client/commands/submission.h"
#include "client/report/candidate_table.h"
#include "client/report/metric_output.h"
#include "client/report/model_output.h"
#include "client/report/output_file.h"
#include "client/report/progress.h"
#include "client/report/report.h"
#include "client/report/schema_table.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"
#include "client/request/store_path.h"
#include "client/sdk/files/cluster_training.h"
#include "client/sdk/files/model_argument.h"
#include "client/sdk/files/model_download.h"
#include "client/sdk/link/cluster_model.h"
#include "client/sdk/link/lookups.h"
#include "model/evaluation/leaderboard.h"
#include "model/evaluation/trained_model.h"
#include "model/exchange/model_format.h"
#include "model/model_target.h"
#include "protocol/model_name.h"
#include "protocol/specification_check.h"
#include "wire/job_convert.h"
#include "wire/node_slots.h"
#include "wire/status_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

/// Rejects output paths that would overwrite the job's inputs or each other.
void check_outputs(const TrainRequest& request, const pipeline::DataFiles& data) {
  for (const auto* const files : {&data.training, &data.validation}) {
    for (const std::string& file : *files) {
      check_not_input_file("--output", request.output, file);
      check_not_input_file("--timing", request.timing, file);
    }
  }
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
      request.model.empty() ? pipeline::default_model_name(request.tables.front()) : request.model;
  try {
    check_model_name(name);
  } catch (const Error&) {
    throw invalid_input("the data set's name " + quoted_name(name) +
                        " is not a valid model name; choose one with --model");
  }
  return name;
}

/// Omits notes of a kind that repeats, so that the output of training fits on one screen.
table::Schema with_few_notes(table::Schema schema) {
  constexpr std::size_t kNotesMax = 5;
  Diagnostics& notes = schema.notes;
  const std::size_t all = notes.size();
  for (std::size_t n = all; all > kNotesMax && notes.size() >= kNotesMax && n-- > 0;) {
    if (std::ranges::count(notes, notes[n].code, &Diagnostic::code) > 1) {
      notes.erase(notes.begin() + static_cast<std::ptrdiff_t>(n));
    }
  }
  if (notes.size() < all) {
    notes.push_back({.message = "similar notes omitted: " + std::to_string(all - notes.size()) +
                                "; " + program_name() + " describe lists every column"});
  }
  return schema;
}

/// One run of the command. `link` and `console` must outlive it.
class TrainCommand {
 public:
  TrainCommand(TrainRequest request, CoordinatorClient& link, const Console& console)
      : request_(std::move(request)), link_(link), console_(console) {
    if (request_.is_positional) {
      progress_.log_every_step();
    }
  }

  int run() {
    check_output();
    check_writable("--timing", request_.timing);
    check_job_id(request_.job);
    check_outputs(request_, {});
    pipeline::TrainingOptions options = static_cast<const pipeline::TrainingOptions&>(request_);
    options.stop = console_.stop;
    if (options.budget.count() > 0) {
      options.slots = request_.is_local ? static_cast<std::uint64_t>(threads())
                                        : wire::usable_slots(find_nodes(link_), request_.nodes);
    }
    options.precedent.positive_class = replaced_positive_class();
    if (options.trains_image_network()) {
      check_network_format(InputKind::kImage);
    }
    std::optional<QuickExit> quick_exit(console_);
    pipeline::TrainingJob job = pipeline::create_training_job(
        pipeline::DataPaths{request_.tables, request_.validation}, options, resolvers());
    quick_exit.reset();
    return request_.is_local ? train_in_process(std::move(job)) : train_on_cluster(job);
  }

 private:
  [[nodiscard]] int threads() const {
    return request_.threads > 0 ? request_.threads : usable_processors();
  }

  /// Returns the positive class of the registered model or the file that the result will replace.
  [[nodiscard]] std::string replaced_positive_class() const try {
    const std::string& label = request_.columns.label;
    if (!request_.is_local && !request_.is_positional) {
      for (const std::string& name : model::names_to_replace(model_of(request_), label)) {
        const std::optional<ServedModel> registered = find_registered(link_, name);
        if (registered && !registered->positive_label().empty() &&
            (label.empty() ||
             !model::is_other_column(fetch_model(link_, registered->file), label))) {
          return registered->positive_label();
        }
      }
    }
    std::vector<std::string> paths = {request_.output};
    if (request_.output_is_default) {
      paths.push_back(model::names_to_replace(default_file_name(), label).back() + ".safetensors");
    }
    for (const std::string& path : paths) {
      if (exchange::is_gradmill_model(path)) {
        if (const formats::ModelFile file = exchange::read_model_file(path);
            !model::is_other_column(file, label)) {
          return pipeline::positive_label(file);
        }
      }
    }
    return "";
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kInvalidInput) {
      throw;
    }
    return "";  // A damaged model may be replaced, and a bad name is reported later.
  }

  /// Returns the NAME of a default output, NAME.safetensors.
  [[nodiscard]] std::string default_file_name() const {
    return request_.output.substr(0, request_.output.rfind('.'));
  }

  /// Names a default output after `name`, unless that file holds a model with another target. Hold
  /// the lock of its directory.
  void choose_default_output(const std::string& name, const formats::ModelFile& trained) {
    if (!request_.output_is_default) {
      return;
    }
    const std::string chosen = name_for_file(name, model::ModelTarget::of(trained));
    if (chosen != name) {
      report_other_name(name + ".safetensors", chosen + ".safetensors");
    }
    request_.output = chosen + ".safetensors";
  }

  void report_other_name(const std::string& usual, const std::string& chosen) const {
    console_.print_line(usual, " has another target, so this model is named ", chosen);
  }

  /// Called again after training, because a file may have appeared since.
  void check_output() const {
    request_.output_is_guarded ? check_guarded_output(request_.output)
                               : check_model_output(request_.output);
    if (request_.output_is_default) {
      const std::string previous = previous_model_path(request_.output);
      check_guarded_output(previous);
      check_distinct_file("--output", request_.output, previous, "a link to the previous model");
    }
  }

  /// Checks that --output can hold a model with an image or text network.
  void check_network_format(InputKind input) const {
    require_input(input == InputKind::kImage || exchange::model_format_of(request_.output) ==
                                                    exchange::ModelFormat::kSafetensors,
                  "--output: a model with a text backbone can only be saved as .safetensors");
  }

  [[nodiscard]] pipeline::Resolvers resolvers() const {
    const model::ImportOptions importing = {
        .stop = console_.stop,
        .on_message = [this](const std::string& line) { console_.print_line(line); }};
    pipeline::Resolvers all = request_.is_local
                                  ? pipeline::Resolvers()
                                  : cluster_resolvers(link_, importing, request_.nodes);
    all.backbone = [this, importing, registered = all.backbone](const std::string& name) {
      pipeline::Backbone backbone =
          request_.is_local ? pipeline::local_backbone(name, importing) : registered(name);
      check_network_format(backbone.info.input);
      return backbone;
    };
    // A name means the same model if --threads keeps the training off a running cluster.
    all.model = [this](const std::string& name) {
      return read_model_argument(name, request_.coordinators.empty(), link_);
    };
    all.threads = threads();
    if (request_.is_local) {
      all.buckets = pipeline::own_buckets();
    }
    all.check_files = [this](const pipeline::DataFiles& files) { check_outputs(request_, files); };
    return all;
  }

  /// Checks --output against the plan.
  void adopt_plan(const JobSpecification& specification, table::Schema schema) {
    exchange::check_exportable(evaluation::untrained_model(specification), request_.output);
    if (std::error_code failure; request_.output_is_guarded && !request_.output_is_default &&
                                 std::filesystem::exists(request_.output, failure)) {
      schema.notes.push_back(
          {.code = "output_replaced",
           .message =
               "the model in " + request_.output + " will be replaced when training completes",
           .remedy = {.option = "output", .advice = "choose another {} to keep it"}});
    }
    label_paths(schema, console_);
    planned_ = specification;
    schema_ = std::move(schema);
  }

  void show_plan() const {
    write_summary(console_.err, console_.columns > 0 ? with_few_notes(schema_) : schema_);
  }

  /// Saves the finished model and returns its path. Hold the lock of its directory.
  [[nodiscard]] std::string save_final_model(const formats::ModelFile& model) const {
    check_output();
    if (!request_.output_is_default) {
      keep_other_model(request_.output, model::ModelTarget::of(model), console_);
      return save_output(request_.output, link_, console_, model);
    }
    if (replace_model_file(request_.output, model)) {
      console_.print_line("replaced " + request_.output + "; the former model is kept as " +
                          previous_model_path(request_.output));
    }
    return request_.output;
  }

  int show(FollowedJob& job) const {
    job.table = schema_;
    job.validation = evaluation::validation_method(planned_);
    job.location = place_of_work(request_);
    job.is_positional = request_.is_positional;
    job.reports_epochs = planned_.training().table.backbone.has_value();
    return show_result(job, request_.format, console_);
  }

  /// No other copy of a locally trained model exists, so on failure it is saved to a temporary
  /// directory, which the error names.
  void write_with_fallback(const std::string& path, const formats::ModelFile& model) const try {
    if (path == request_.output) {
      static_cast<void>(save_final_model(model));
    } else {
      save_output(path, link_, console_, model);
    }
  } catch (const Error& error) {
    const std::optional<std::filesystem::path> kept = write_model_to_temp(model);
    throw Error(ErrorCode::kFailed,
                error.what() + (kept ? "; the model was saved instead to " + kept->string()
                                     : "; saving the model to TMPDIR or /tmp also failed"));
  }

  int train_in_process(pipeline::TrainingJob training) {
    pipeline::LocalOptions options = {threads(), console_.stop};
    options.on_planned = [this](const JobSpecification& specification,
                                const table::Schema& schema) {
      adopt_plan(specification, schema);
      show_plan();
    };
    FollowedJob job;
    formats::ModelFile model;
    try {
      model = run_local_job(std::move(training), options, job, console_);
    } catch (const Error& error) {
      if (error.code() == ErrorCode::kInvalidInput) {
        throw;
      }
      throw Error(ErrorCode::kFailed, error.what() + ("; " + request_.output) + " was not written");
    }
    const bool is_complete = !console_.interrupted;  // A later signal no longer affects the result.
    Descriptor lock = lock_parent_directory(request_.output);
    choose_default_output(default_file_name(), model);
    job.output = is_complete ? request_.output : partial_model_path(request_.output).string();
    write_with_fallback(job.output, model);
    lock.close();
    if (is_complete) {
      return show(job);
    }
    console_.notify("training interrupted; ",
                    job.output,
                    " contains the model after ",
                    job.step(),
                    ' ',
                    result_round(job)->round,
                    " of ",
                    job.status.rounds,
                    ": ",
                    metrics_text(job.status.metrics));
    return program::kDetached;
  }

  SubmittedJob submit_job(const pipeline::TrainingJob& job) {
    Submission submission = {.specification = job.specification,
                             .blobs = job.blobs,
                             .options = {.model = model_of(request_),
                                         .priority = request_.priority,
                                         .nodes = request_.nodes,
                                         .run = request_.run},
                             .deferred_blobs = job.deferred_blobs};
    submission.options.run.record_training(console_.label_paths(request_.tables.front()),
                                           request_.values);
    submission.options.has_default_name = request_.model.empty();
    if (request_.model.empty() && request_.output_is_default && job.specification.is_training()) {
      // The coordinator chooses among the registered models, but cannot see the files here.
      submission.options.model =
          name_for_file(submission.options.model,
                        model::ModelTarget::of(evaluation::untrained_model(job.specification)));
    }
    std::vector<FileRef> inputs = job.inputs;
    std::ranges::copy(request_.stored_inputs, std::back_inserter(inputs));
    submission.options.record_inputs(std::move(inputs), submission.blobs);
    submit(link_, request_.job, submission);
    return {.job = request_.job,
            .digest = job_digest(job.specification),
            .coordinators = request_.coordinators,
            .model = submission.options.model};
  }

  int train_on_cluster(const pipeline::TrainingJob& training) {
    if (training.specification.is_training()) {
      adopt_plan(training.specification, training.schema);
      return follow_fitting(submit_job(training));
    }
    // Even with --no-wait, bad data is reported if the job starts at once.
    SubmittedJob submitted = submit_job(training);
    submitted.until = [this](const wire::JobStatus& status) {
      return !is_preparing(status) ||
             (!request_.wait && (status.stage != "reading" || status.waits_for_nodes ||
                                 status.state != wire::JobState::RUNNING));
    };
    const std::optional<FollowedJob> job = follow_submitted(link_, submitted, progress_, console_);
    if (!job) {
      return detach(request_.job, request_.coordinators, progress_, console_);
    }
    progress_.finish();
    if (is_preparing(job->status)) {
      return end_without_plan(
          *job, !training.inputs.empty() || std::ranges::any_of(request_.tables, is_s3_url));
    }
    const pipeline::TrainingJob planned = fetch_plan(link_, request_.job);
    try {
      adopt_plan(planned.specification, planned.schema);
    } catch (const Error&) {
      link_.abandon_job(request_.job);
      throw;
    }
    return follow_fitting(submitted);
  }

  int end_without_plan(const FollowedJob& job, bool has_stored_tables) {
    if (has_stored_tables && job.status.cause.code == "missing_extra") {
      return train_on_local_copies();
    }
    if (job.status.reason == kInvalidInputReason) {
      throw wire::job_error(job.status);
    }
    if (has_ended(job.status.state)) {
      return show_result(job, request_.format, console_);
    }
    show_submitted(request_.job, request_.format, console_);
    return program::kSucceeded;
  }

  int train_on_local_copies() {
    console_.print_line(
        "the coordinator lacks the extra for this format, so the data is read here");
    link_.call(&Service::deleteJob, [&](auto& rpc_request) { rpc_request.job_id = request_.job; });
    std::vector<std::string*> paths;
    paths.reserve(request_.tables.size());
    for (std::string& path : request_.tables) {
      paths.push_back(&path);
    }
    paths.push_back(&request_.validation);
    int code = program::kSucceeded;
    with_staged_inputs(
        paths, link_, console_, [&](const Console& labelled, const std::vector<FileRef>& inputs) {
          request_.stored_inputs.insert(
              request_.stored_inputs.begin(), inputs.begin(), inputs.end());
          code = TrainCommand(request_, link_, labelled).run();
        });
    return code;
  }

  int follow_fitting(SubmittedJob submitted) {
    show_plan();
    if (!request_.wait) {
      show_submitted(request_.job, request_.format, console_);
      return program::kSucceeded;
    }
    submitted.with_tasks = !request_.timing.empty() || planned_.training().table.backbone;
    submitted.until = nullptr;
    std::optional<FollowedJob> job = follow_submitted(link_, submitted, progress_, console_);
    if (!job) {
      return detach(request_.job, request_.coordinators, progress_, console_);
    }
    progress_.finish();
    const bool is_written = save_outputs(*job, submitted.model);
    const int code = show(*job);
    if (job->status.state == wire::JobState::FAILED && !request_.output.empty() &&
        !request_.output_is_guarded) {
      save_last_good_weights(*job);
    }
    return code == program::kSucceeded && !is_written ? program::kJobFailed : code;
  }

  /// Returns whether all the requested files were written.
  bool save_outputs(FollowedJob& job, const std::string& model_name) {
    const auto save_timing = [&] {
      save_output(request_.timing, link_, console_, timing_csv(job.rounds));
    };
    const bool has_timing =
        request_.timing.empty() ||
        try_write_output(save_timing, "the job's result is not affected", console_);
    if (job.status.state != wire::JobState::SUCCEEDED) {
      return has_timing;
    }
    const std::string& registered = job.status.registered;
    const std::string name =
        registered.empty() ? model_name : registered.substr(0, registered.rfind('@'));
    if (name != model_of(request_)) {
      report_other_name(model_of(request_), name);
    }
    const auto save_model = [&] {
      download_model(
          request_.job,
          find_job_model(link_, request_.job),
          link_,
          [&](const formats::ModelFile& model) {
            if (wire::to_wire(formats::parameters_digest(model)) != job.status.parameters_sha256) {
              throw Error(
                  ErrorCode::kNotFound,
                  "job " + request_.job + " was deleted, and its id now belongs to another job");
            }
            const Descriptor lock = lock_parent_directory(request_.output);
            choose_default_output(name, model);
            job.output = save_final_model(model);
          });
    };
    const std::string command = program_name() + " job output " + request_.job + " --output FILE";
    const bool has_model =
        request_.output.empty() ||
        try_write_output(save_model, "fetch the model with: " + command, console_);
    if (job.status.registered.empty()) {
      console_.notify("the result is not registered as a version of ",
                      model_name,
                      " (it was deleted, or see the coordinator's log); fetch it with: ",
                      command);
    }
    return has_timing && has_model;
  }

  void save_last_good_weights(const FollowedJob& job) {
    const std::string path = partial_model_path(request_.output);
    const wire::RoundReport* const round = result_round(job);
    if (round == nullptr) {
      console_.notify("no round was completed; ", path, " was not written");
      return;
    }
    try {
      download_model(request_.job,
                     find_job_model(link_, request_.job),
                     link_,
                     [&](const formats::ModelFile& model) {
                       console_.notify("the weights of round ",
                                       round->round,
                                       " were saved to ",
                                       save_output(path, link_, console_, model));
                     });
    } catch (const Error& error) {
      console_.notify("the weights of round ", round->round, " could not be saved: ", error.what());
    }
  }

  TrainRequest request_;
  CoordinatorClient& link_;
  const Console& console_;
  Progress progress_{console_.err, console_.columns};
  JobSpecification planned_;
  table::Schema schema_;
};

}  // namespace

int run(const TrainRequest& request, CoordinatorClient& link, const Console& console) {
  return TrainCommand(request, link, console).run();
}

bool needs_local_copy(const TrainRequest& request, const std::string& path) {
  if (is_web_url(path) || request.is_local) {
    return !is_s3_url(path);
  }
  const auto is_local = [](const std::string& table) {
    return !table.empty() && !is_remote_output(table);
  };
  return !request.columns.ignored.empty() &&
         (is_local(request.validation) || std::ranges::any_of(request.tables, is_local));
}

}  // namespace gradmill::client
