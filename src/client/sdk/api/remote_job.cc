#include "client/sdk/api/remote_job.h"

#include <iostream>
#include <utility>

#include <fmt/core.h>

#include "base/plain_text.h"
#include "client/sdk/api/session.h"
#include "client/sdk/files/cluster_training.h"
#include "client/sdk/link/lookups.h"
#include "wire/description.h"
#include "wire/job_convert.h"
#include "wire/prediction_convert.h"
#include "wire/status_convert.h"
#include "wire/wire_convert.h"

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

void report_wait(const ClientOptions& options, const wire::JobStatus& status) {
  const std::string message = plain_line("job " + status.job_id + ": " + status.notice);
  if (options.on_wait) {
    options.on_wait(message);
  } else {
    std::cerr << "gradmill: " + message + '\n';
  }
}

void check_succeeded(const wire::JobStatus& status) {
  if (status.reason == kInvalidInputReason || status.reason == "diverged") {
    throw wire::job_error(status);
  }
  if (status.state != wire::JobState::SUCCEEDED) {
    throw Error(
        ErrorCode::kFailed,
        fmt::format("job {} {}: {}", status.job_id, wire::enum_name(status.state), status.message));
  }
}

}  // namespace

wire::JobStatus await_job_end(CoordinatorClient& link,
                              const ClientOptions& options,
                              const std::string& id,
                              const StatusCallback& on_status) {
  constexpr std::int32_t kStatusIntervalMs = 100;
  std::string last_notice;
  for (std::int64_t revision = 0;;) {
    wire::JobStatus status = link.long_poll(
        &Service::followJob,
        [&](auto& request) {
          request.job_id = id;
          request.revision = revision;
          request.rounds_known = kRoundsMax;  // No reports are needed.
          request.gather_ms = kStatusIntervalMs;
        },
        [&](const auto& response) { return response.revision != revision; });
    if (std::exchange(last_notice, status.notice) != status.notice && status.waits_for_nodes) {
      report_wait(options, status);
    }
    on_status(status);
    if (has_ended(status.state)) {
      return status;
    }
    revision = status.revision;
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
                            const pipeline::TrainingJob& job,
                            const RunInfo& run,
                            const StatusCallback& on_status) {
  const std::string id = "job-" + random_id(12);
  const SubmitOptions scheduling = {
      .priority = {.level = options.priority}, .nodes = options.nodes, .run = run};
  try {
    return Session(options).run(stop, [&](CoordinatorClient& link) {
      link.submit(wire::to_wire(id, job.specification, scheduling),
                  blob_source_of(job.specification, job.blobs, job.deferred_blobs),
                  "job " + id + " may have been accepted");
      wire::JobStatus status = await_job_end(link, options, id, on_status);
      check_succeeded(status);
      if (status.rounds == 1) {  // The task report of a single fit has the learning curve.
        status = link.call(&Service::followJob, [&](auto& request) {
          request.job_id = id;
          request.with_tasks = true;
        });
      }
      const BlobRef output = wire::blob_from(find_job_model(link, id).file, "the model");
      RemoteResult result = {
          std::move(status),
          link.get_blob(output),
          job.specification.source() != nullptr ? fetch_plan(link, id).schema : job.schema};
      acknowledge_result(link, id, output);
      return result;
    });
  } catch (const Error& error) {
    if (error.code() == ErrorCode::kCancelled) {
      try_cancel_job(options, id);
    }
    throw;
  }
}

Predictions run_embedding_job(CoordinatorClient& link,
                              const pipeline::PredictionJob& job,
                              const ClientOptions& options) {
  wire::JobPredictionsRequest page;
  page.job_id = "embed-" + random_id(12);
  page.rows_max = kPredictionRowsMax;
  try {
    link.submit(wire::to_wire(page.job_id, job.specification, {.nodes = options.nodes}),
                blob_source_of(job.specification, job.blobs),
                "job " + page.job_id + " may have been accepted");
    check_succeeded(await_job_end(link, options, page.job_id, [](const wire::JobStatus&) {}));
  } catch (const Error&) {
    link.abandon_job(page.job_id);
    throw;
  }
  Predictions all;
  for (JobPredictions part; !part.ended; page.first_row += part.rows) {
    part = wire::job_predictions_from(
        link.call(&Service::jobPredictions, [&](auto& request) { request = page; }),
        page,
        job.specification.prediction()->model);
    all.values += part.predictions.values;
  }
  acknowledge_predictions(link, page.job_id, static_cast<std::uint64_t>(page.first_row));
  return all;
}

}  // namespace gradmill::client
