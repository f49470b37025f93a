#include "client/request/job_request.h"

#include <array>
#include <cstdint>
#include <functional>
#include <limits>
#include <string_view>

#include "base/error.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"
#include "client/request/submit_request.h"
#include "formats/text.h"
#include "program/arguments.h"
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

/// As parse_common(), of a command about one job; `add` says what else there is.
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
                   "Shows how jobs share the nodes, or changes it.");
  line.optional_positional("<mode>",
                           "global: all nodes, by fair shares of their slots; local: each job has "
                           "nodes of its own, by what it costs")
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
  return parse_job({program_name() + " job follow", "Follows a job to its end."}, words, request)
             ? std::optional<Request>(request)
             : std::nullopt;
}

std::optional<Request> parse_logs(const Words& words) {
  JobLogsRequest request;
  const auto arguments = parse_job(
      {program_name() + " job logs", "Shows what happened to a job."},
      words,
      request,
      [](CommandLine& line) {
        line.flag("--follow", "go on until the job has ended; JSON is then an object a line");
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
                        "Cancels a job, and waits until all nodes know.")
      : kCommand == JobCommand::kPause
          ? CommandLine(program_name() + " job pause",
                        "Pauses a job, and waits until all nodes know.")
          : CommandLine(program_name() + " job resume", "Lets a paused job go on.");
  return parse_job(line, words, request) ? std::optional<Request>(request) : std::nullopt;
}

std::optional<Request> parse_output(const Words& words) {
  JobOutputRequest request;
  const auto arguments = parse_job(
      {program_name() + " job output",
       "Writes the model of a job that has ended, or a job's predictions."},
      words,
      request,
      [](CommandLine& line) {
        line.option("--output",
                    "FILE",
                    "",
                    "where to: a model as .safetensors, .npz or .onnx; predictions as text or "
                    "JSON, else on stdout, also while the job runs");
      });
  if (!arguments) {
    return std::nullopt;
  }
  request.output = arguments->text("--output");
  return request;
}

std::optional<Request> parse_job_set(const Words& words) {
  SetJobRequest request;
  const auto arguments = parse_job(
      {program_name() + " job set", "Changes a prediction job while it runs."},
      words,
      request,
      [](CommandLine& line) {
        line.option("--batch-size", "N", std::nullopt, "rows of a task, for those still to come");
      });
  if (!arguments) {
    return std::nullopt;
  }
  if (!arguments->given("--batch-size")) {
    throw invalid_input("--batch-size is missing; see " + program_name() + " job set --help");
  }
  request.batch_rows =
      static_cast<std::uint32_t>(arguments->integer("--batch-size", 1, kBatchRowsMax));
  return request;
}

std::optional<Request> parse_job_delete(const Words& words) {
  DeleteJobRequest request;
  return parse_job(
             {program_name() + " job delete", "Deletes a job that has ended, with its weights."},
             words,
             request)
             ? std::optional<Request>(request)
             : std::nullopt;
}

}  // namespace

std::optional<Request> parse_collect_garbage(const Words& words) {
  CollectGarbageRequest request;
  CommandLine line(program_name() + " gc",
                   "Deletes old jobs that have ended, and files that no job needs.");
  line.flag("--dry-run", "only tell what would be deleted")
      .option("--keep-jobs",
              "N",
              std::nullopt,
              "keep N ended jobs: those whose results nobody has, then the newest")
      .option("--keep-for", "TIME", std::nullopt, "keep jobs that ended since")
      .epilogue(
          "Without --keep-jobs and --keep-for, the coordinator's own rule holds; else these "
          "alone.\nIf unfetched results take all N places, N / 10 other jobs stay too. So does a "
          "job that\nmay have the last copy of a lost model.\n");
  const auto arguments = parse_common(line, words, request);
  if (!arguments) {
    return std::nullopt;
  }
  request.dry_run = arguments->flag("--dry-run");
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

std::span<const Verb> job_verbs() {
  static const std::array<Verb, 11> verbs = {{
      {"submit",
       "",
       "submit train|predict",
       "train, or predict a file; see its --help",
       parse_submit},
      {"follow", "", "follow ID", "follow a job to its end", parse_follow},
      {"logs", "", "logs ID", "what happened to a job", parse_logs},
      {"cancel", "", "cancel ID", "end a job", parse_control<JobCommand::kCancel>},
      {"pause", "", "pause ID", "hold a job", parse_control<JobCommand::kPause>},
      {"resume", "", "resume ID", "let a paused job go on", parse_control<JobCommand::kResume>},
      {"set", "", "set ID --batch-size N", "rows of a task of a prediction job", parse_job_set},
      {"scheduling", "", "scheduling [MODE]", "share nodes: global or local", parse_scheduling},
      {"output",
       "",
       "output ID [--output FILE]",
       "the model or the predictions of a job",
       parse_output},
      {"delete", "rm", "delete ID", "delete an ended job", parse_job_delete},
      {"gc",
       "",
       "gc",
       "delete old ended jobs; the word job may be left out",
       parse_collect_garbage},
  }};
  return verbs;
}

}  // namespace gradmill::client
