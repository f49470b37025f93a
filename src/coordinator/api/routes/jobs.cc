#include "base/number.h"
#include "coordinator/api/routes/routes.h"
#include "coordinator/service/status_report.h"

namespace gradmill::coordinator::web {
namespace {

wire::JobPage list_jobs(Call& call, const wire::PageRequest& request) {
  std::optional<JobCursor> after;
  if (!request.cursor.empty()) {
    const std::size_t dot = request.cursor.find('.');
    const auto time = parse_integer<std::int64_t>(request.cursor.substr(0, dot));
    if (!time || dot == std::string::npos) {
      throw invalid_input("invalid 'cursor'; use the next_cursor of the previous page of jobs");
    }
    after = {request.cursor.substr(dot + 1), *time};
  }
  const auto limit = static_cast<std::uint32_t>(limit_of(request.limit));
  wire::JobPage page;
  page.jobs = call.backend.coordinator.jobs().list(limit + 1, after);
  if (page.jobs.size() > limit) {
    page.jobs.pop_back();
    page.__set_next_cursor(std::to_string(page.jobs.back().submitted) + '.' +
                           page.jobs.back().job_id);
  }
  return page;
}

template <JobCommand kCommand>
wire::ControlJobResponse control(Call& call, const wire::JobChangeRequest& request) {
  return call.backend.coordinator.jobs().control(
      request.job_id, kCommand, std::chrono::seconds(1), wire::call_from(request.call_id));
}

wire::JobStatus job_status(Call& call, const wire::FollowJobRequest& request) {
  wire::JobStatus job = call.invoke(&Service::followJob, request);
  if (call.principal.role == Role::VIEWER) {
    redact_for_viewer(job);
  }
  return job;
}

wire::GetJobResponse job_details(Call& call, const wire::GetJobRequest& request) {
  wire::GetJobResponse job = call.invoke(&Service::getJob, request);
  if (call.principal.role == Role::VIEWER) {
    redact_for_viewer(job.status);
  }
  return job;
}

wire::Timeline timeline(Call& call, const wire::TimelineRequest& request) {
  return call.backend.timeline.recent(request.job_id, limit_of(request.limit));
}

}  // namespace

Routes job_routes() {
  return {
      route("GET /api/v1/jobs", "listJobs", "List jobs, newest first.", list_jobs),
      route("GET /api/v1/jobs/{job_id}",
            "followJob",
            "Get a job's status and round reports.",
            job_status),
      route("GET /api/v1/jobs/{job_id}/specification",
            "getJob",
            "Get a job's specification.",
            job_details),
      route(
          "GET /api/v1/jobs/{job_id}/logs", "jobLogs", "Get a job's event log.", &Service::jobLogs),
      route("GET /api/v1/jobs/{job_id}/explanation",
            "explainJob",
            "Explain the placement of a job's tasks on nodes.",
            &Service::explainJob),
      route("GET /api/v1/jobs/{job_id}/statistics",
            "jobStatistics",
            "Get a job's task throughput and latency.",
            &Service::jobStatistics),
      route("POST /api/v1/jobs/{job_id}:pause",
            "controlJob.pause",
            "Pause a job.",
            &control<JobCommand::kPause>),
      route("POST /api/v1/jobs/{job_id}:resume",
            "controlJob.resume",
            "Resume a paused or failed job from its finished work.",
            &control<JobCommand::kResume>),
      route("POST /api/v1/jobs/{job_id}:cancel",
            "controlJob.cancel",
            "Cancel a job.",
            &control<JobCommand::kCancel>),
      route("PATCH /api/v1/jobs/{job_id}",
            "setBatchRows",
            "Change the batch size of a prediction job.",
            &Service::setBatchRows),
      route("PATCH /api/v1/jobs/{job_id}/run",
            "annotateJob",
            "Change a job's name, tags or note.",
            &Service::annotateJob),
      route("DELETE /api/v1/jobs/{job_id}",
            "deleteJob",
            "Delete a job that has ended.",
            &Service::deleteJob),
      route("POST /api/v1/jobs:collect",
            "collectGarbage",
            "Delete expired jobs, old versions and unreferenced data.",
            &Service::collectGarbage),
      route("GET /api/v1/timeline",
            "getTimeline",
            "List recent task attempts and their outcomes.",
            timeline),
  };
}

}  // namespace gradmill::coordinator::web
