#include "client/request/job_request.h"

#include <array>
#include <cstdint>
#include <functional>
#include <limits>
#include <string_view>

#include "base/error.h"
#include "base/formats/text.h"
#include "base/program/arguments.h"
#include "client/request/common_options.h"
#include "client/request/item_options.h"
#include "client/request/program_name.h"
#include "client/request/row_options.h"
#include "client/request/submit_request.h"
#include "protocol/job_specification.h"

namespace gradmill::client {
namespace {

using program::Arguments;
using program::CommandLine;
using Words = std::vector<std::string>;

constexpr std::uint64_t kCountMax = std::numeric_limits<std::int32_t>::max();
constexpr std::array<std::string_view, 2> kModes = {name_of(SchedulingMode::kGlobal),
                                                    name_of(SchedulingMode::kLocal)};

using Add = std::function<void(CommandLine&)>;

/// Parses a command that takes a job ID. `add` declares the command's additional options.
template <class R>
std::optional<Arguments> parse_job(CommandLine line,
                                   const Words& words,
                                   R& request,
                                   const Add& add = {}) {
  add_job_argument(line);
  if (add) {
    add(line);
  }
  std::optional<Arguments> arguments = parse_common(line, words, request);
  if (arguments) {
    request.job = arguments->text(kJob);
  }
  return arguments;
}

std::optional<Request> parse_scheduling(const Words& words) {
  SchedulingRequest request;
  CommandLine line(program_name() + " job scheduling",
                   "Show or change how nodes are shared between jobs.");
  line.optional_positional("<mode>",
                           "global: jobs share all nodes fairly; local: each job gets dedicated "
                           "nodes in proportion to its cost")
      .values(kModes);
  const auto arguments = parse_common(line, words, request);
  if (!arguments) {
    return std::nullopt;
  }
  if (arguments->given("<mode>")) {
    const std::string mode = arguments->text("<mode>");
    request.mode = scheduling_mode(mode);
    if (!request.mode) {
      throw invalid_input("<mode>: " + formats::in_quotes(mode) + " is neither global nor local");
    }
  }
  return request;
}

std::optional<Request> parse_follow(const Words& words) {
  FollowJobRequest request;
  return parse_job({program_name() + " job follow", "Show a job's progress until it finishes."},
                   words,
                   request)
             ? std::optional<Request>(request)
             : std::nullopt;
}

std::optional<Request> parse_logs(const Words& words) {
  JobLogsRequest request;
  const auto arguments = parse_job(
      {program_name() + " job logs", "Show the event log of a job."},
      words,
      request,
      [](CommandLine& line) {
        line.flag("--follow", "stream events until the job finishes; JSON is one object per line");
      });
  if (!arguments) {
    return std::nullopt;
  }
  request.follow = arguments->flag("--follow");
  return request;
}

template <JobCommand kCommand>
std::optional<Request> parse_control(const Words& words) {
  ControlJobRequest request;
  request.command = kCommand;
  const CommandLine line =
      kCommand == JobCommand::kCancel
          ? CommandLine(program_name() + " job cancel",
                        "Cancel a job and wait until all nodes have been notified.")
      : kCommand == JobCommand::kPause
          ? CommandLine(program_name() + " job pause",
                        "Pause a job and wait until all nodes have been notified.")
          : CommandLine(program_name() + " job resume",
                        "Resume a paused or failed job from its finished work.");
  return parse_job(line, words, request) ? std::optional<Request>(request) : std::nullopt;
}

std::optional<Request> parse_output(const Words& words) {
  JobOutputRequest request;
  const auto arguments = parse_job(
      {program_name() + " job output",
       "Download the model of a finished training job, or the results of a prediction job."},
      words,
      request,
      [](CommandLine& line) {
        line.option("--output",
                    "FILE",
                    "",
                    "output file: .safetensors or .onnx for a model; .csv, .parquet, .npy "
                    "or text for predictions (default: stdout)");
        add_decision_options(line);
        add_top_option(line);
      });
  if (!arguments) {
    return std::nullopt;
  }
  request.output = arguments->text("--output");
  request.interval = read_interval(*arguments);
  request.threshold = arguments->text("--threshold");
  request.top = read_item_options(*arguments).top;
  return request;
}

std::optional<Request> parse_job_set(const Words& words) {
  SetJobRequest request;
  const auto arguments = parse_job(
      {program_name() + " job set",
       "Change the name, tags or note of a job, or the batch size of a running prediction job."},
      words,
      request,
      [](CommandLine& line) {
        add_run_options(line);
        line.option("--batch-size", "N", std::nullopt, "rows per task for the remaining rows");
      });
  if (!arguments) {
    return std::nullopt;
  }
  const RunInfo run = read_run_options(*arguments);
  const auto if_given = [&](const char* option, const auto& value) {
    return arguments->given(option) ? std::optional(value) : std::nullopt;
  };
  request.name = if_given("--name", run.name);
  request.tags = if_given("--tags", run.tags);
  request.note = if_given("--note", run.note);
  if (arguments->given("--batch-size")) {
    request.batch_rows =
        static_cast<std::uint32_t>(arguments->integer("--batch-size", 1, kBatchRowsMax));
  }
  require_input(request.batch_rows.has_value() != (request.name || request.tags || request.note),
                "give either --batch-size, or any of --name, --tags and --note; see " +
                    program_name() + " job set --help");
  return request;
}

std::optional<Request> parse_job_delete(const Words& words) {
  DeleteJobRequest request;
  return parse_job({program_name() + " job delete", "Delete a finished job and its weights."},
                   words,
                   request)
             ? std::optional<Request>(request)
             : std::nullopt;
}

}  // namespace

std::optional<Request> parse_collect_garbage(const Words& words) {
  CollectGarbageRequest request;
  CommandLine line(program_name() + " gc",
                   "Delete old finished jobs, old versions and unused data.");
  line.flag("--dry-run", "show what would be deleted without deleting it")
      .option("--keep-jobs", "N", std::nullopt, "keep the N newest finished jobs")
      .option("--keep-for", "TIME", std::nullopt, "keep jobs that finished within this time")
      .option("--discard-unfetched",
              "TIME",
              std::nullopt,
              "delete the results that nobody has fetched for this long, and the saved work of "
              "jobs that failed that long ago")
      .option("--keep-versions",
              "N",
              std::nullopt,
              "keep the N newest versions of each model and file, and all that have an alias")
      .epilogue(
          "Finished jobs lose their copies of deleted files and model versions. A prediction job "
          "whose\n"
          "output repeats parts of a deleted file is deleted once it has been fetched.\n"
          "A run with a name, a tag, a note or a model version stays until you delete it.\n"
          "--keep-jobs and --keep-for replace the coordinator's retention policy for this run.\n"
          "They spare unfetched results for the coordinator's --keep-unfetched, by default 7 "
          "days.\n");
  const auto arguments = parse_common(line, words, request);
  if (!arguments) {
    return std::nullopt;
  }
  request.dry_run = arguments->flag("--dry-run");
  if (arguments->given("--keep-versions")) {
    request.keep_versions =
        static_cast<std::int32_t>(arguments->integer("--keep-versions", 1, kCountMax));
  }
  if (arguments->given("--discard-unfetched")) {
    request.discard_unfetched = arguments->duration("--discard-unfetched");
  }
  if (arguments->given("--keep-jobs") || arguments->given("--keep-for")) {
    Retention rule = {.jobs = 0};
    if (arguments->given("--keep-jobs")) {
      rule.jobs = static_cast<std::uint32_t>(arguments->integer("--keep-jobs", 0, kCountMax));
    }
    if (arguments->given("--keep-for")) {
      rule.age = arguments->duration("--keep-for");
    }
    request.rule = rule;
  }
  return request;
}

std::span<const Command> job_subcommands() {
  static const std::array<Command, 11> commands = {{
      {"submit", "", "submit train|predict", "Submit a training or prediction job", parse_submit},
      {"follow", "", "follow ID", "Show progress until a job finishes", parse_follow},
      {"logs", "", "logs ID", "Show a job's event log", parse_logs},
      {"cancel", "", "cancel ID", "Cancel a job", parse_control<JobCommand::kCancel>},
      {"pause", "", "pause ID", "Pause a job", parse_control<JobCommand::kPause>},
      {"resume",
       "",
       "resume ID",
       "Resume a paused or failed job",
       parse_control<JobCommand::kResume>},
      {"set",
       "",
       "set ID OPTION...",
       "Change a job's name, tags, note or batch size",
       parse_job_set},
      {"scheduling", "", "scheduling [MODE]", "Show or set the scheduling mode", parse_scheduling},
      {"output",
       "",
       "output ID [--output FILE]",
       "Download a job's model or predictions",
       parse_output},
      {"delete", "rm", "delete ID", "Delete a finished job", parse_job_delete},
      {"gc", "", "gc", "Delete old finished jobs", parse_collect_garbage},
  }};
  return commands;
}

}  // namespace gradmill::client
