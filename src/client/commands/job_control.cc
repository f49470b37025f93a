#include "client/commands/job_control.h"

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/program/exit_code.h"
#include "base/random_id.h"
#include "client/commands/job_reference.h"
#include "client/report/json_output.h"
#include "client/sdk/link/lookups.h"
#include "wire/json.h"
#include "wire/status_convert.h"

namespace gradmill::client {
namespace {

// Each call is a long poll of up to one second, so the command times out after 30 s.
constexpr int kCallsMax = 30;

std::string verb_of(JobCommand command) { return wire::enum_name(wire::to_wire(command)); }

/// Returns whether the command has taken effect and every node has acknowledged it.
bool is_done(JobCommand command, const wire::ControlJobResponse& job) {
  const bool is_paused = job.state == wire::JobState::PAUSED;
  const bool is_applied =
      command == JobCommand::kResume
          ? !is_paused
          : has_ended(job.state) || (command == JobCommand::kPause && is_paused);
  return is_applied && job.pending_command.empty();
}

/// Lists the nodes that are running tasks, which may belong to other jobs.
std::string busy_nodes(CoordinatorClient& link) {
  std::string names;
  for (const wire::NodeStatus& node : find_nodes(link)) {
    if (node.running > 0) {
      names += (names.empty() ? "" : ", ") + node.node + " (" + wire::enum_name(node.state) + ')';
    }
  }
  return names.empty() ? "no node has tasks" : "nodes with tasks: " + names;
}

/// Sends the command and polls until it takes effect. Returns nullopt if the user interrupts.
std::optional<wire::ControlJobResponse> control(const std::string& job,
                                                JobCommand command,
                                                CoordinatorClient& link,
                                                const Console& console) {
  const std::string id = random_id(32);
  for (int call = 0; call < kCallsMax && !console.interrupted; ++call) {
    wire::ControlJobResponse response;
    try {
      response = link.long_poll(
          &Service::controlJob,
          [&](auto& rpc_request) {
            rpc_request.job_id = job;
            rpc_request.command = wire::to_wire(command);
            rpc_request.call_id = id;
          },
          [](const auto& now) { return now.pending_command.empty(); });
    } catch (const Error& error) {
      if (console.interrupted) {
        break;
      }
      if (call == 0) {
        throw;
      }
      throw Error(error.code(),
                  "job " + job + ": " + verb_of(command) + " was requested; " + error.what());
    }
    if (is_done(command, response)) {
      return response;
    }
    if (response.pending_command.empty()) {
      throw Error(ErrorCode::kFailed,
                  "job " + job + " is " + wire::enum_name(response.state) +
                      ": a later command superseded this one");
    }
  }
  if (console.interrupted) {
    return std::nullopt;
  }
  const std::string notice = find_job(link, job).status.notice;
  throw Error(ErrorCode::kFailed,
              "job " + job + ": " + verb_of(command) + " was requested but not " +
                  (notice.empty() ? "acknowledged by all nodes after 30 s; " + busy_nodes(link)
                                  : "completed after 30 s: " + notice));
}

}  // namespace

int run(const ControlJobRequest& request, CoordinatorClient& link, const Console& console) {
  const std::string id = resolve_job_id(request.job, link);
  const std::optional<wire::ControlJobResponse> job = control(id, request.command, link, console);
  if (!job) {
    console.notify("detached; the coordinator will still ", verb_of(request.command), " job ", id);
    return program::kDetached;
  }
  const bool cancelled =
      request.command == JobCommand::kCancel && job->state == wire::JobState::CANCELLED;
  // The coordinator rejects a job that it cannot resume, so one that has ended ran on first.
  if (has_ended(job->state) && !cancelled && request.command != JobCommand::kResume) {
    throw invalid_input("job " + id + " has already ended: " + wire::enum_name(job->state));
  }
  if (request.format == Format::kJson) {
    write_json(console.out, wire::to_json(*job));
  } else {
    console.out << "job " << id << ": " << wire::enum_name(job->state) << '\n' << std::flush;
  }
  return program::kSucceeded;
}

}  // namespace gradmill::client
