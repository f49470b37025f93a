#include "client/commands/job_following.h"

#include <cstdint>
#include <iterator>
#include <ostream>
#include <utility>

#include <nlohmann/json.hpp>
#include <wire/client_types.h>

#include "base/error.h"
#include "base/plain_text.h"
#include "base/program/arguments.h"
#include "base/program/exit_code.h"
#include "client/commands/job_reference.h"
#include "client/report/json_output.h"
#include "client/report/training_summary.h"
#include "client/request/program_name.h"
#include "client/sdk/link/lookups.h"
#include "model/evaluation/leaderboard.h"
#include "protocol/model_name.h"
#include "wire/description.h"
#include "wire/diagnostic_convert.h"
#include "wire/job_convert.h"
#include "wire/json.h"
#include "wire/status_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

// Rounds can take a millisecond, so the coordinator batches updates for this long.
constexpr std::int32_t kGatherMs = 20;

/// Finds the model version that a deleted job registered. Returns an empty string if there is none.
std::string find_registered_version(const SubmittedJob& submitted, CoordinatorClient& link) try {
  if (submitted.model.empty()) {
    return "";
  }
  for (const wire::ModelSummary& version : find_models(link, submitted.model)) {
    if (std::string name = version_reference(version.model, version.version);
        version.job_id == submitted.job &&
        find_model(link, name).job_digest == wire::to_wire(submitted.digest)) {
      return name;
    }
  }
  return "";
} catch (const Error&) {
  return "";
}

std::string job_not_found_message(const SubmittedJob& submitted, CoordinatorClient& link) {
  const std::string gone =
      "job " + submitted.job + " no longer exists: it was deleted or expired (--keep-jobs)";
  if (const std::string version = find_registered_version(submitted, link); !version.empty()) {
    return gone + "; export its model with: " + program_name() + " model export " +
           as_argument(version) + " --output FILE";
  }
  return gone + ", or the coordinator at " + program::address_list(submitted.coordinators) +
         " restarted without its state";
}

}  // namespace

std::optional<FollowedJob> follow_until_done(CoordinatorClient& link,
                                             const std::string& job,
                                             bool with_tasks,
                                             Progress& progress,
                                             const Console& console,
                                             const StatusPredicate& until) {
  FollowedJob followed;
  while (!console.interrupted) {
    const std::int64_t submitted_ms = followed.status.submitted;
    try {
      followed.status = link.long_poll(
          &Service::followJob,
          [&](auto& rpc_request) {
            rpc_request.job_id = job;
            rpc_request.revision = followed.status.revision;
            rpc_request.rounds_known = static_cast<std::int32_t>(followed.rounds.size());
            rpc_request.with_tasks = with_tasks;
            rpc_request.gather_ms = kGatherMs;
          },
          [&](const auto& status) { return status.revision != followed.status.revision; });
    } catch (const Error&) {
      if (console.interrupted) {
        break;
      }
      progress.finish();  // Start the error message on a new line.
      throw;
    }
    check_same_job(job, submitted_ms, followed.status.submitted);
    if (until && until(followed.status)) {
      return followed;
    }
    if (followed.is_single_fit() && !std::exchange(with_tasks, true)) {
      followed.status.revision = 0;  // Poll again at once, for the whole learning curve.
      continue;
    }
    auto& update = followed.status.finished;
    const bool all = update.empty();
    std::move(update.begin(), update.end(), std::back_inserter(followed.rounds));
    update.clear();
    progress.show(followed);
    if (has_ended(followed.status.state)) {
      if (all) {
        return followed;
      }
      followed.status.revision = 0;  // Poll for remaining reports without waiting.
    }
  }
  return std::nullopt;
}

int exit_code_of(wire::JobState::type state) {
  switch (state) {
    case wire::JobState::SUCCEEDED:
      return program::kSucceeded;
    case wire::JobState::CANCELLED:
      return program::kCancelled;
    default:
      return program::kJobFailed;
  }
}

std::optional<FollowedJob> follow_submitted(CoordinatorClient& link,
                                            const SubmittedJob& submitted,
                                            Progress& progress,
                                            const Console& console) {
  try {
    std::optional<FollowedJob> job = follow_until_done(
        link, submitted.job, submitted.with_tasks, progress, console, submitted.until);
    if (job && !job->status.job_digest.empty() &&
        job->status.job_digest != wire::to_wire(submitted.digest)) {
      throw Error(ErrorCode::kNotFound, "the job id was reused");
    }
    return job;
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kNotFound) {  // Make clear that the job was accepted.
      throw Error(error.code(),
                  std::string(error.what()) + "; job " + submitted.job +
                      " was accepted and continues when the coordinator is back: " +
                      program_name() + " job follow " + submitted.job);
    }
    throw Error(ErrorCode::kNotFound, job_not_found_message(submitted, link));
  }
}

void show_submitted(const std::string& job, Format format, const Console& console) {
  if (format == Format::kJson) {
    wire::JobSubmitted shown;
    shown.job_id = job;
    write_json(console.out, wire::to_json(shown));
  } else {
    console.out << job << '\n';
  }
  if (!console.out.flush()) {
    console.notify("job ", job, " was accepted and is still running");
  }
}

bool try_write_output(const std::function<void()>& write,
                      const std::string& advice,
                      const Console& console) {
  try {
    write();
    return true;
  } catch (const Error& error) {
    if (console.interrupted) {
      throw Error(error.code(), std::string(error.what()) + "; " + advice);
    }
    const bool is_gone = error.code() == ErrorCode::kNotFound;
    console.notify(error.what(), (is_gone ? "" : "; " + advice));
    return false;
  }
}

int show_result(const FollowedJob& job, Format format, const Console& console) {
  for (const wire::Diagnostic& warning : job.status.warnings) {
    console.warn({wire::from_wire(warning)});
  }
  write_destinations(job, console);
  write_scores(job, console);
  // A job can succeed with a different reason, whose message the user should see too.
  if (job.status.reason != "succeeded") {
    console.notify("job ",
                   job.status.job_id,
                   ' ',
                   wire::enum_name(job.status.state),
                   ": ",
                   job.status.message,
                   job.status.resumable ? "; continue it with: " + program_name() + " job resume " +
                                              job.status.job_id
                                        : "");
  }
  // The line with the validation error is for scripts. On a terminal, it would repeat the summary.
  const bool is_repetition = console.is_out_terminal && console.columns > 0 &&
                             format == Format::kText && job.is_ensemble() &&
                             job.status.__isset.leaderboard && !job.is_positional;
  if (!is_repetition) {
    write_result(console.out, job, format);
  }
  write_advice(job, console);
  return job.status.reason == kInvalidInputReason ? program::kUsage
                                                  : exit_code_of(job.status.state);
}

int detach(const std::string& job,
           const std::vector<Address>& coordinators,
           Progress& progress,
           const Console& console) {
  progress.finish();
  const std::string at = " --coordinator " + program::address_list(coordinators);
  console.err << program_name() << ": detached; job " << job << " is still running\n"
              << program_name() << ": follow it with: " + program_name() + " job follow " << job
              << at << '\n'
              << program_name() << ": cancel it with: " + program_name() + " job cancel " << job
              << at << '\n'
              << std::flush;
  return program::kDetached;
}

int run(const FollowJobRequest& request, CoordinatorClient& link, const Console& console) {
  const std::string id = resolve_job_id(request.job, link);
  Progress progress(console.err, console.columns);
  std::optional<FollowedJob> job = follow_until_done(link, id, false, progress, console);
  if (!job) {
    return detach(id, request.coordinators, progress, console);
  }
  progress.finish();
  if (job->is_ensemble()) {
    job->validation =
        evaluation::validation_method(decode_specification(find_job(link, id).specification));
  }
  return show_result(*job, request.format, console);
}

}  // namespace gradmill::client
