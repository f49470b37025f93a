// Starts training jobs for HTTP clients, which can name only stored files and registered models.
#pragma once

#include <wire/web_types.h>

#include "coordinator/api/route.h"
#include "pipeline/submission.h"

namespace gradmill::coordinator::web {

/// Returns `name` as a `store:` path, so that it is never taken as a path on this machine.
[[nodiscard]] std::string stored_path(const std::string& name);

/// Looks names up in the coordinator's store and registry, for a job that runs on `nodes`.
[[nodiscard]] pipeline::Resolvers coordinator_resolvers(Call& call, const NodeFilter& nodes);

/// Queues a job durably, without reading its data. Throws like submit_job().
[[nodiscard]] wire::JobAccepted submit_training(Call& call, const wire::TrainDataRequest& request);

/// Waits while a running job reads its data, and adds its notes and warnings if it then has a plan.
/// Throws the job's error if it has failed instead.
[[nodiscard]] wire::JobAccepted await_plan(Call& call, wire::JobAccepted accepted);

/// Describes the class folders below store:PREFIX/. Throws Error(kNotFound) if it has no files, and
/// Error(kInvalidInput) if they are not an image set.
[[nodiscard]] wire::DataDescription describe_stored_images(
    Call& call, const wire::DescribeDataRequest& request);

/// Describes the data that a job has read. Throws Error(kNotFound) if the job has not been planned
/// yet, or if its client has read the data.
[[nodiscard]] wire::TableSchema job_schema(Call& call, const wire::GetJobRequest& request);

}  // namespace gradmill::coordinator::web
