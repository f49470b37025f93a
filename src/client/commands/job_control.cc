#include "client/commands/job_control.h"

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/random_id.h"
#include "client/commands/job_reference.h"
#include "client/link/lookups.h"
#include "client/report/json_output.h"
#include "program/exit_code.h"
#include "wire/json.h"
#include "wire/status_convert.h"

namespace gradmill::client {
namespace {

// Each takes a second, unless all is done earlier.
constexpr int kCallsMax = 30;

std::string verb_of(JobCommand command) { return wire::word_of(wire::to_wire(command)); }

/// Whether there is nothing left to wait for.
bool is_done(JobCommand command, const wire::ControlJobResponse& job) {
  const bool is_paused = job.state == wire::JobState::PAUSED;
  const bool is_obeyed = command == JobCommand::kResume
                             ? !is_paused
                             : has_ended(job.state) || (command == JobCommand::kPause && is_paused);
  return is_obeyed && job.asked.empty();
}

/// The nodes that still work; some of it may be for other jobs.
std::string busy_nodes(CoordinatorClient& link) {
  std::string names;
  for (const wire::NodeStatus& node : find_nodes(link)) {
    if (node.running > 0) {
      names += (names.empty() ? "" : ", ") + node.node + " (" + wire::word_of(node.state) + ')';
    }
  }
  return names.empty() ? "no node has tasks" : "nodes with tasks: " + names;
}

/// Nothing once the user interrupts.
std::optional<wire::ControlJobResponse> control(const std::string& job,
                                                JobCommand command,
                                                CoordinatorClient& link,
                                                const Console& console) {
  const std::string id = random_id(32);
  for (int call = 0; call < kCallsMax && !console.interrupted; ++call) {
    wire::ControlJobResponse answer;
    try {
      answer = link.await(
          &Service::controlJob,
          [&](auto& ask) {
            ask.job_id = job;
            ask.command = wire::to_wire(command);
            ask.call_id = id;
          },
          [](const auto& now) { return now.asked.empty(); });
    } catch (const Error& error) {
      if (console.interrupted) {
        break;
      }
      if (call == 0) {
        throw;
      }
      throw Error(error.code(),
                  "job " + job + ": " + verb_of(command) + " is asked for; " + error.what());
    }
    if (is_done(command, answer)) {
      return answer;
    }
    if (answer.asked.empty()) {
      throw Error(ErrorCode::kFailed,
                  "job " + job + " is " + wire::word_of(answer.state) +
                      ": another command came after this one");
    }
  }
  if (console.interrupted) {
    return std::nullopt;
  }
  const std::string notice = find_job(link, job).status.notice;
  throw Error(ErrorCode::kFailed,
              "job " + job + ": " + verb_of(command) + " is asked for, but not " +
                  (notice.empty() ? "acknowledged by all nodes after 30 s; " + busy_nodes(link)
                                  : "done after 30 s: " + notice));
}

}  // namespace

int run(const ControlJobRequest& request, CoordinatorClient& link, const Console& console) {
  const std::string id = job_called(request.job, link);
  const std::optional<wire::ControlJobResponse> job = control(id, request.command, link, console);
  if (!job) {
    console.tell("left; the coordinator goes on to ", verb_of(request.command), " job ", id);
    return program::kDetached;
  }
  const bool cancelled =
      request.command == JobCommand::kCancel && job->state == wire::JobState::CANCELLED;
  // The coordinator itself refuses to resume a job that has ended: this one has ended since.
  if (has_ended(job->state) && !cancelled && request.command != JobCommand::kResume) {
    throw invalid_input("job " + id + " had already ended: " + wire::word_of(job->state));
  }
  if (request.format == Format::kJson) {
    write_json(console.out, wire::to_json(*job));
  } else {
    console.out << "job " << id << ": " << wire::word_of(job->state) << '\n' << std::flush;
  }
  return program::kSucceeded;
}

}  // namespace gradmill::client
