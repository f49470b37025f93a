#include "coordinator/autoscaling.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/program/child_process.h"
#include "coordinator/autoscale/kubernetes.h"
#include "coordinator/autoscale/slurm.h"

namespace gradmill::coordinator {
namespace {

// A token must outlast a job's time in the queue. Reuse keeps retries from piling up tokens.
constexpr std::chrono::seconds kSlurmTokenLifetime = std::chrono::hours(24);
constexpr Duration kSlurmTokenReuse = std::chrono::minutes(10);

std::function<std::vector<std::string>()> slurm_token_source(Enrollments* enrollments) {
  return [enrollments, variables = std::vector<std::string>(), renew_at = TimePoint()]() mutable {
    if (const TimePoint now = TimePoint::clock::now(); enrollments != nullptr && now >= renew_at) {
      wire::CreateJoinTokenRequest token;
      token.__set_role(wire::CredentialRole::NODE);
      token.__set_seconds(kSlurmTokenLifetime.count());
      token.__set_description("Slurm autoscaling");
      variables = {"GRADMILL_NODE_TOKEN=" + enrollments->create_token(token).token};
      renew_at = now + kSlurmTokenReuse;
    }
    return variables;
  };
}

std::unique_ptr<NodeGroup> make_node_group(const ServeRequest& request,
                                           const std::string& cluster_id,
                                           Enrollments* enrollments) {
  const AutoscaleRequest& autoscale = *request.autoscale;
  if (autoscale.manager == AutoscaleRequest::Manager::kKubernetes) {
    return make_kubernetes_group(autoscale.deployment);
  }
  const std::uint32_t slots = autoscale.options.rule.node_slots;
  const std::string join = autoscale.join.empty() ? request.advertised_address().text()
                                                  : program::address_list(autoscale.join);
  std::vector<std::string> command = {program::sibling_executable("compute_node"),
                                      "0",
                                      "0",
                                      "--join=" + join,
                                      "--slots=" + std::to_string(slots),
                                      "--kernel=" + autoscale.kernel};
  const bool is_remote = !is_loopback(request.listen.host);
  if (is_remote && enrollments == nullptr) {
    command.emplace_back("--insecure");  // Like the coordinator itself.
  }
  return make_slurm_group({.job_name = "gradmill-" + cluster_id,
                           .cpus = slots,
                           .sbatch_options = autoscale.sbatch_options,
                           .node_command = std::move(command),
                           .is_remote = is_remote,
                           .secrets = slurm_token_source(enrollments)});
}

}  // namespace

std::unique_ptr<Autoscaler> start_autoscaler(const ServeRequest& request,
                                             Membership& membership,
                                             RemotePredictor& predictor,
                                             Enrollments* enrollments,
                                             std::function<bool()> is_leader) {
  if (!request.autoscale) {
    return nullptr;
  }
  const auto sample_load = [&membership, &predictor] {
    ClusterLoad load = membership.load();
    if (predictor.take_activity()) {  // Online predictions use no slots, but need a node.
      load.demanded_slots = std::max<std::uint64_t>(1, load.demanded_slots);
    }
    return load;
  };
  return std::make_unique<Autoscaler>(
      request.autoscale->options,
      make_node_group(request, membership.cluster_id(), enrollments),
      Autoscaler::Hooks{.is_leader = std::move(is_leader),
                        .load = sample_load,
                        .publish = std::bind_front(&Membership::set_provisioning, &membership)});
}

}  // namespace gradmill::coordinator
