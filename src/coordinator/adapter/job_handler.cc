#include "coordinator/adapter/job_handler.h"

#include <algorithm>

#include "coordinator/service/cleanup.h"
#include "coordinator/service/status_report.h"
#include "wire/job_convert.h"
#include "wire/prediction_convert.h"
#include "wire/response_budget.h"
#include "wire/scheduling_convert.h"
#include "wire/status_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::coordinator {

void JobHandler::submitJob(wire::SubmitJobResponse& response,
                           const wire::SubmitJobRequest& request) {
  const std::vector<Digest> missing = session_.audit_refusal("submitJob", [&] {
    const JobSpecification specification = decode_specification(request.specification);
    SubmitOptions options = wire::submit_options_from(request);
    session_.uploads().job =
        coordinator_.blobs().pin(options.with_own_blobs(specification.blobs()));
    options.created_by = session_.caller().identity();
    std::vector<Digest> digests = coordinator_.submissions().submit(
        request.job_id, specification, options, wire::call_from(request.call_id));
    if (digests.empty()) {
      session_.record_change(
          "submitJob",
          subject_of(request) + coordinator_.submissions().bucket_use_text(specification, options));
      session_.uploads() = {};
    } else {
      session_.uploads().lease.reset();
      session_.uploads().lease =
          coordinator_.blobs().upload_leases().acquire(digests, TimePoint::clock::now());
      response.uploading = session_.uploads().lease == nullptr;
    }
    return digests;
  });
  response.job_id = request.job_id;
  wire::ResponseBudget budget;
  static_cast<void>(wire::fill(response.missing, budget, missing, 0, [](const Digest& digest) {
    return wire::to_wire(digest);
  }));
}

void JobHandler::followJob(wire::JobStatus& response, const wire::FollowJobRequest& request) {
  response = wire::translate([&] {
    JobQuery query;
    query.job = request.job_id;
    query.version = wire::unsigned_from<std::uint64_t>(request.revision, "the revision");
    query.rounds_known =
        wire::unsigned_from<std::uint32_t>(request.rounds_known, "the number of rounds");
    query.with_tasks = request.with_tasks;
    query.gather = std::chrono::milliseconds{std::max(request.gather_ms, 0)};
    return coordinator_.jobs().follow(query, session_.long_poll(request.wait_ms).time());
  });
  if (!session_.may_own_results()) {
    redact_for_viewer(response);
  }
}

void JobHandler::controlJob(wire::ControlJobResponse& response,
                            const wire::ControlJobRequest& request) {
  response = wire::translate([&] {
    return coordinator_.jobs().control(request.job_id,
                                       wire::command_from(request.command),
                                       session_.long_poll(request.wait_ms).time(),
                                       wire::call_from(request.call_id));
  });
  session_.audit("controlJob", request);
}

void JobHandler::listJobs(wire::ListJobsResponse& response, const wire::ListJobsRequest& request) {
  wire::translate([&] {
    const std::vector<wire::JobSummary> jobs =
        coordinator_.jobs().list(wire::unsigned_from<std::uint32_t>(request.limit, "the limit"));
    wire::ResponseBudget budget;
    response.more = !wire::fill(response.jobs, budget, jobs, skip_of(request));
  });
}

void JobHandler::getJob(wire::GetJobResponse& response, const wire::GetJobRequest& request) {
  response = wire::translate([&] { return coordinator_.jobs().details(request.job_id); });
  if (!session_.may_own_results()) {
    redact_for_viewer(response.status);
  }
}

void JobHandler::jobModel(wire::JobModelResponse& response, const wire::GetJobRequest& request) {
  response = wire::translate([&] { return coordinator_.results().model(request.job_id); });
}

void JobHandler::explainJob(wire::ExplainJobResponse& response,
                            const wire::ExplainJobRequest& request) {
  response = wire::translate([&] { return coordinator_.jobs().explain(request.job_id); });
  wire::ResponseBudget budget;
  wire::shorten(response.nodes, budget);
}

void JobHandler::jobLogs(wire::JobLogsResponse& response, const wire::JobLogsRequest& request) {
  response = wire::translate([&] {
    const auto after = wire::unsigned_from<std::uint64_t>(request.after, "the last event");
    const auto last = wire::unsigned_from<std::uint32_t>(request.last, "'last'");
    return coordinator_.jobs().logs(
        request.job_id,
        last == 0 ? after : coordinator_.jobs().before_last_events(request.job_id, after, last),
        session_.long_poll(request.wait_ms).time());
  });
}

void JobHandler::jobPredictions(wire::JobPredictionsResponse& response,
                                const wire::JobPredictionsRequest& request) {
  wire::translate([&] {
    response = wire::to_wire(coordinator_.jobs().predictions(
        request.job_id,
        wire::unsigned_from<std::uint64_t>(request.first_row, "the first row"),
        wire::rows_max_from(request.rows_max),
        session_.long_poll(request.wait_ms).time()));
    if (request.acknowledge && response.ended && session_.may_own_results()) {
      coordinator_.results().note_taken(request.job_id);
    }
  });
}

void JobHandler::annotateJob(wire::RunInfo& response, const wire::AnnotateJobRequest& request) {
  response = wire::translate(
      [&] { return coordinator_.jobs().annotate(request, wire::call_from(request.call_id)); });
  session_.audit("annotateJob", request);
}

void JobHandler::setBatchRows(wire::SetBatchRowsResponse& response,
                              const wire::SetBatchRowsRequest& request) {
  wire::translate([&] {
    coordinator_.jobs().set_batch_rows(
        request.job_id,
        wire::unsigned_from<std::uint32_t>(request.batch_rows, "the batch size"),
        wire::call_from(request.call_id));
  });
  response.job_id = request.job_id;
  session_.audit("setBatchRows", request);
}

void JobHandler::jobStatistics(wire::JobStatisticsResponse& response,
                               const wire::JobStatisticsRequest& request) {
  response = wire::translate([&] { return coordinator_.jobs().statistics(request.job_id); });
}

void JobHandler::deleteJob(wire::DeleteJobResponse& response,
                           const wire::DeleteJobRequest& request) {
  wire::translate(
      [&] { coordinator_.removal().remove(request.job_id, wire::call_from(request.call_id)); });
  response.job_id = request.job_id;
  session_.audit("deleteJob", request);
}

void JobHandler::collectGarbage(wire::CollectGarbageResponse& response,
                                const wire::CollectGarbageRequest& request) {
  response =
      wire::translate([&] { return clean_up(coordinator_, session_.parts().files, request); });
  wire::ResponseBudget budget;
  response.more_jobs = wire::shorten(response.jobs, budget);
  response.more_versions = wire::shorten(response.versions, budget);
  response.more_files = wire::shorten(response.files, budget);
  if (!request.dry_run) {
    session_.audit("collectGarbage", request);
  }
}

}  // namespace gradmill::coordinator
