// The calls of CoordinatorService that submit, inspect and control jobs.
#pragma once

#include <wire/CoordinatorService.h>

#include "coordinator/adapter/client_session.h"

namespace gradmill::coordinator {

/// A base class of the coordinator's handler. thrift/coordinator.thrift documents the calls.
class JobHandler : public virtual wire::CoordinatorServiceIf {
 public:
  /// `session` must be valid during every call.
  explicit JobHandler(ClientSession& session) : session_(session) {}

  void submitJob(wire::SubmitJobResponse& response, const wire::SubmitJobRequest& request) final;
  void followJob(wire::JobStatus& response, const wire::FollowJobRequest& request) final;
  void controlJob(wire::ControlJobResponse& response, const wire::ControlJobRequest& request) final;
  void listJobs(wire::ListJobsResponse& response, const wire::ListJobsRequest& request) final;
  void getJob(wire::GetJobResponse& response, const wire::GetJobRequest& request) final;
  void jobModel(wire::JobModelResponse& response, const wire::GetJobRequest& request) final;
  void explainJob(wire::ExplainJobResponse& response, const wire::ExplainJobRequest& request) final;
  void jobLogs(wire::JobLogsResponse& response, const wire::JobLogsRequest& request) final;
  void jobPredictions(wire::JobPredictionsResponse& response,
                      const wire::JobPredictionsRequest& request) final;
  void annotateJob(wire::RunInfo& response, const wire::AnnotateJobRequest& request) override;
  void setBatchRows(wire::SetBatchRowsResponse& response,
                    const wire::SetBatchRowsRequest& request) final;
  void jobStatistics(wire::JobStatisticsResponse& response,
                     const wire::JobStatisticsRequest& request) final;
  void deleteJob(wire::DeleteJobResponse& response, const wire::DeleteJobRequest& request) final;
  void collectGarbage(wire::CollectGarbageResponse& response,
                      const wire::CollectGarbageRequest& request) final;

 private:
  ClientSession& session_;
  Coordinator& coordinator_ = session_.parts().coordinator;
};

}  // namespace gradmill::coordinator
