#include "client/sdk/link/lookups.h"

#include <utility>

#include "protocol/node_filter.h"
#include "wire/job_convert.h"
#include "wire/node_address.h"
#include "wire/prediction_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::client {

std::vector<wire::JobSummary> find_jobs(CoordinatorClient& link, std::uint32_t limit) {
  return link
      .call_paginated(
          &Service::listJobs,
          &wire::ListJobsResponse::jobs,
          [](const auto& job) { return job.job_id; },
          [&](auto& rpc_request) { rpc_request.limit = static_cast<std::int32_t>(limit); })
      .jobs;
}

wire::GetJobResponse find_job(CoordinatorClient& link, const std::string& id) {
  return link.call(&Service::getJob, [&](auto& rpc_request) { rpc_request.job_id = id; });
}

wire::JobModelResponse find_job_model(CoordinatorClient& link, const std::string& id) {
  return link.call(&Service::jobModel, [&](auto& rpc_request) { rpc_request.job_id = id; });
}

void acknowledge_result(CoordinatorClient& link,
                        const std::string& job,
                        const BlobRef& result) try {
  link.call(&Service::getBlob, [&](auto& rpc_request) {
    rpc_request.job_id = job;
    rpc_request.blob = wire::to_wire(result);
    rpc_request.offset = rpc_request.blob.bytes;
    rpc_request.bytes_max = 1;
  });
} catch (const Error&) {
  return;
}

void acknowledge_predictions(CoordinatorClient& link,
                             const std::string& job,
                             std::uint64_t rows) try {
  link.call(&Service::jobPredictions, [&](auto& rpc_request) {
    rpc_request.job_id = job;
    rpc_request.first_row = static_cast<std::int64_t>(rows);
    rpc_request.rows_max = 1;
    rpc_request.acknowledge = true;
  });
} catch (const Error&) {
  return;
}

std::vector<wire::ModelSummary> find_models(CoordinatorClient& link, const std::string& model) {
  return link
      .call_paginated(
          &Service::listModels,
          &wire::ListModelsResponse::models,
          [](const auto& summary) { return summary.model + '@' + std::to_string(summary.version); },
          [&](auto& rpc_request) { rpc_request.model = model; })
      .models;
}

wire::ModelDetails find_model(CoordinatorClient& link, const std::string& reference) {
  return link
      .call(&Service::getModel, [&](auto& rpc_request) { rpc_request.reference = reference; })
      .model;
}

ServedModel find_served_model(CoordinatorClient& link, const std::string& reference) {
  return wire::served_model_from(
      link.call(&Service::servedModel, [&](auto& rpc_request) { rpc_request.model = reference; }));
}

std::vector<wire::NodeStatus> find_nodes(CoordinatorClient& link) {
  return link
      .call_paginated(
          &Service::listNodes,
          &wire::ListNodesResponse::nodes,
          [](const auto& node) { return node.node; },
          [](const auto&) {})
      .nodes;
}

Address find_node_address(CoordinatorClient& link, const std::string& node, ErrorCode if_unknown) {
  return wire::node_address(
      is_valid_node_name(node) ? find_nodes(link) : std::vector<wire::NodeStatus>(),
      node,
      if_unknown);
}

wire::RunInfo annotate_job(CoordinatorClient& link,
                           const std::string& job,
                           const std::optional<std::string>& name,
                           const std::optional<std::vector<std::string>>& tags,
                           const std::optional<std::string>& note) {
  return link.call(&Service::annotateJob, [&](wire::AnnotateJobRequest& request) {
    request.job_id = job;
    if (name) {
      request.__set_name(*name);
    }
    if (tags) {
      request.__set_tags(*tags);
    }
    if (note) {
      request.__set_note(*note);
    }
  });
}

}  // namespace gradmill::client
