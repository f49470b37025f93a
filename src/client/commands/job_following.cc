#include "client/commands/job_following.h"

#include <cstdint>
#include <iterator>
#include <ostream>
#include <utility>

#include <nlohmann/json.hpp>
#include <wire/client_types.h>

#include "base/error.h"
#include "base/plain_text.h"
#include "client/commands/job_reference.h"
#include "client/link/lookups.h"
#include "client/report/candidate_table.h"
#include "client/report/json_output.h"
#include "client/report/metric_output.h"
#include "client/request/program_name.h"
#include "program/exit_code.h"
#include "protocol/model_name.h"
#include "wire/description.h"
#include "wire/json.h"
#include "wire/status_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

// Rounds may take a millisecond; nobody reads faster than this.
constexpr std::int32_t kGatherMs = 20;

/// A line for who takes a model's name for what was trained last; empty if that is so.
std::string champion_notice(const wire::JobStatus& job) {
  const std::string name = job.registered.substr(0, job.registered.rfind('@'));
  if (job.champion == 0 || !job.doubt.empty() ||
      job.registered == name + '@' + std::to_string(job.champion)) {
    return "";
  }
  return plain_line(name + " alone stands for version " + std::to_string(job.champion) +
                    "; this changes that if the new one is better: " + program_name() +
                    " model promote " + as_argument(job.registered)) +
         '\n';
}

/// The version that a job which is gone has left; empty if none is found.
std::string version_left_by(const SubmittedJob& submitted, CoordinatorClient& link) try {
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

std::string gone_text(const SubmittedJob& submitted, CoordinatorClient& link) {
  const std::string gone = "job " + submitted.job + " is gone: deleted, ";
  if (const std::string version = version_left_by(submitted, link); !version.empty()) {
    return gone + "or beyond the coordinator's --keep-jobs; its model is there: " + program_name() +
           " model export " + as_argument(version) + " --output FILE";
  }
  return gone + "beyond the coordinator's --keep-jobs, or the one at " +
         submitted.coordinator.text() + " was started anew without its state";
}

}  // namespace

std::optional<FollowedJob> follow_to_end(CoordinatorClient& link,
                                         const std::string& job,
                                         bool with_tasks,
                                         Progress& progress,
                                         const Console& console) {
  FollowedJob followed;
  while (!console.interrupted) {
    const std::int64_t submitted_ms = followed.status.submitted;
    try {
      followed.status = link.await(
          &Service::followJob,
          [&](auto& ask) {
            ask.job_id = job;
            ask.revision = followed.status.revision;
            ask.rounds_known = static_cast<std::int32_t>(followed.rounds.size());
            ask.with_tasks = with_tasks;
            ask.gather_ms = kGatherMs;
          },
          [&](const auto& status) { return status.revision != followed.status.revision; });
    } catch (const Error&) {
      if (console.interrupted) {
        break;
      }
      progress.finish();  // The error is to have a line of its own.
      throw;
    }
    check_same_job(job, submitted_ms, followed.status.submitted);
    auto& news = followed.status.finished;
    const bool all = news.empty();
    std::move(news.begin(), news.end(), std::back_inserter(followed.rounds));
    news.clear();
    progress.show(followed);
    if (has_ended(followed.status.state)) {
      if (all) {
        return followed;
      }
      followed.status.revision = 0;  // Ask at once whether there are more reports.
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
    std::optional<FollowedJob> job =
        follow_to_end(link, submitted.job, submitted.with_tasks, progress, console);
    if (job && !job->status.job_digest.empty() &&
        job->status.job_digest != wire::to_wire(submitted.digest)) {
      throw Error(ErrorCode::kNotFound, "another one has its id now");
    }
    return job;
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kNotFound) {  // Else it would look like a refusal.
      throw Error(error.code(),
                  std::string(error.what()) + "; the coordinator has job " + submitted.job +
                      ", which goes on once it runs: " + program_name() + " job follow " +
                      submitted.job);
    }
    throw Error(ErrorCode::kNotFound, gone_text(submitted, link));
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
    console.tell("the coordinator has job ", job, ", which goes on");
  }
}

bool tell_of_failure(const std::function<void()>& write,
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
    console.tell(error.what(), (is_gone ? "" : "; " + advice));
    return false;
  }
}

int show_end(const FollowedJob& job, Format format, Progress& progress, const Console& console) {
  progress.finish();
  nlohmann::ordered_json chosen;
  std::copy_if(job.candidates.begin(),
               job.candidates.end(),
               std::back_inserter(chosen),
               [](const auto& one) { return one.at("chosen") == true; });
  if (!chosen.empty()) {
    write_candidates(console.err, chosen);
  }
  write_nodes(console.err, job);
  if (!job.status.registered.empty()) {
    console.err << "registered as " << plain_line(job.status.registered) << '\n'
                << champion_notice(job.status) << std::flush;
  }
  if (!job.output.empty()) {
    console.say("the model is in ", job.output);
  }
  if (!job.status.metrics.empty()) {
    console.say(metrics_text(job.status.metrics));
  }
  // A success may have something to tell, too.
  if (job.status.reason != "succeeded") {
    console.tell(
        "job ", job.status.job_id, ' ', wire::word_of(job.status.state), ": ", job.status.message);
  }
  write_result(console.out, job, format);
  if (!job.status.doubt.empty()) {
    console.err << "warning: " << plain_line(job.status.doubt)
                << (job.status.registered.empty() ? "\n"
                                                  : " (it does not become champion by itself)\n")
                << std::flush;
  }
  return exit_code_of(job.status.state);
}

int detach(const std::string& job,
           const Address& coordinator,
           Progress& progress,
           const Console& console) {
  progress.finish();
  const std::string at = " --coordinator " + coordinator.text();
  console.err << program_name() << ": detached; job " << job << " goes on\n"
              << program_name() << ": follow it with: " + program_name() + " job follow " << job
              << at << '\n'
              << program_name() << ": cancel it with: " + program_name() + " job cancel " << job
              << at << '\n'
              << std::flush;
  return program::kDetached;
}

int run(const FollowJobRequest& request, CoordinatorClient& link, const Console& console) {
  const std::string id = job_called(request.job, link);
  Progress progress(console.err, console.columns);
  std::optional<FollowedJob> job = follow_to_end(link, id, false, progress, console);
  if (!job) {
    return detach(id, request.coordinator, progress, console);
  }
  job->is_cross_validated =
      job->is_ensemble() && find_job(link, id).specification.training.validation.empty();
  return show_end(*job, request.format, progress, console);
}

}  // namespace gradmill::client
