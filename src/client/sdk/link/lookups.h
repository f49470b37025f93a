// Coordinator queries shared by several commands. They throw Error as CoordinatorClient does.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "client/sdk/link/coordinator_client.h"
#include "protocol/prediction.h"

namespace gradmill::client {

/// Fetches up to `limit` jobs, newest first. A limit of 0 fetches all jobs.
[[nodiscard]] std::vector<wire::JobSummary> find_jobs(CoordinatorClient& link, std::uint32_t limit);
/// Fetches a job's status and specification. Throws Error(kNotFound) for an unknown id.
[[nodiscard]] wire::GetJobResponse find_job(CoordinatorClient& link, const std::string& id);
/// Locates the model of a training job. Throws Error(kNotFound) if it has none.
[[nodiscard]] wire::JobModelResponse find_job_model(CoordinatorClient& link, const std::string& id);
/// Tells the coordinator that the client has saved a job's result, so that the job can be
/// garbage-collected early. Errors are ignored: the job is then simply retained for longer.
void acknowledge_result(CoordinatorClient& link, const std::string& job, const BlobRef& result);
/// Like acknowledge_result(), for all `rows` of a prediction job.
void acknowledge_predictions(CoordinatorClient& link, const std::string& job, std::uint64_t rows);
/// Lists the registered versions of `model`, newest first. If `model` is empty, lists the default
/// (champion) version of every model.
[[nodiscard]] std::vector<wire::ModelSummary> find_models(CoordinatorClient& link,
                                                          const std::string& model);
/// Fetches the details of the model version named by NAME, NAME@VERSION or NAME@ALIAS.
[[nodiscard]] wire::ModelDetails find_model(CoordinatorClient& link, const std::string& reference);
/// Resolves NAME, NAME@VERSION or NAME@ALIAS to the model metadata needed for prediction.
[[nodiscard]] ServedModel find_served_model(CoordinatorClient& link, const std::string& reference);
/// Fetches the status of all compute nodes, in the order in which they joined.
[[nodiscard]] std::vector<wire::NodeStatus> find_nodes(CoordinatorClient& link);
/// Resolves a node's name or HOST:PORT, and throws, as wire::node_address() does.
[[nodiscard]] Address find_node_address(CoordinatorClient& link,
                                        const std::string& node,
                                        ErrorCode if_unknown = ErrorCode::kNotFound);

/// Changes those of a job's name, tags and note that are set, and returns the result.
wire::RunInfo annotate_job(CoordinatorClient& link,
                           const std::string& job,
                           const std::optional<std::string>& name,
                           const std::optional<std::vector<std::string>>& tags,
                           const std::optional<std::string>& note);

}  // namespace gradmill::client
