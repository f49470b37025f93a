#include "client/api/remote_job.h"

#include <utility>

#include <fmt/core.h>

#include "client/api/session.h"
#include "client/link/lookups.h"
#include "wire/description.h"
#include "wire/job_convert.h"
#include "wire/status_convert.h"

namespace gradmill::client {
namespace {

/// Makes a single attempt, because the caller has asked to stop.
void try_cancel_job(ClientOptions options, const std::string& id) {
  options.reconnect_timeout = {};
  try {
    Session(options).run({}, [&](CoordinatorClient& link) {
      link.call(&Service::controlJob, [&](auto& request) {
        request.job_id = id;
        request.command = wire::JobCommand::CANCEL;
      });
    });
  } catch (const Error&) {  // The job may not have been submitted yet.
  }
}

}  // namespace

wire::JobStatus await_job_end(CoordinatorClient& link,
                              const std::string& id,
                              const StatusCallback& on_status) {
  constexpr std::int32_t kStatusIntervalMs = 100;
  std::vector<wire::RoundReport> rounds;
  for (std::int64_t revision = 0;;) {
    wire::JobStatus status = link.long_poll(
        &Service::followJob,
        [&](auto& request) {
          request.job_id = id;
          request.revision = revision;
          request.rounds_known = static_cast<std::int32_t>(rounds.size());
          request.gather_ms = kStatusIntervalMs;
        },
        [&](const auto& response) { return response.revision != revision; });
    on_status(status);
    if (has_ended(status.state) && status.finished.empty()) {
      status.finished = std::move(rounds);
      return status;
    }
    rounds.insert(rounds.end(), status.finished.begin(), status.finished.end());
    revision = has_ended(status.state) ? 0 : status.revision;  // Revision 0 does not wait.
  }
}

void apply_job_command(CoordinatorClient& link,
                       const std::string& id,
                       wire::JobCommand::type command) {
  const auto fill = [&, key = random_id(32)](wire::ControlJobRequest& request) {
    request.job_id = id;
    request.command = command;
    request.call_id = key;
  };
  const auto is_applied = [](const wire::ControlJobResponse& job) {
    return job.pending_command.empty();
  };
  while (!is_applied(link.long_poll(&Service::controlJob, fill, is_applied))) {
  }
}

RemoteResult run_remote_job(const ClientOptions& options,
                            const std::stop_token& stop,
                            const JobSpecification& specification,
                            const std::vector<Blob>& blobs,
                            const StatusCallback& on_status) {
  const std::string id = "job-" + random_id(12);
  const SubmitOptions scheduling = {.priority = {.level = options.priority},
                                    .nodes = options.nodes};
  try {
    return Session(options).run(stop, [&](CoordinatorClient& link) {
      link.submit(wire::to_wire(id, specification, scheduling),
                  blob_source_of(blobs),
                  "job " + id + " may have been accepted");
      wire::JobStatus status = await_job_end(link, id, on_status);
      if (status.state != wire::JobState::SUCCEEDED) {
        throw Error(
            ErrorCode::kFailed,
            fmt::format("job {} {}: {}", id, wire::enum_name(status.state), status.message));
      }
      const Blob weights = fetch_weights(link, status);
      acknowledge_weights(link, weights.ref);
      return RemoteResult{std::move(status), weights};
    });
  } catch (const Error& error) {
    if (error.code() == ErrorCode::kCancelled) {
      try_cancel_job(options, id);
    }
    throw;
  }
}

}  // namespace gradmill::client
