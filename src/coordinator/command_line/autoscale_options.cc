#include "coordinator/command_line/autoscale_options.h"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <iterator>
#include <sstream>
#include <string_view>

#include "base/error.h"

namespace gradmill::coordinator {
namespace {

constexpr std::array<std::string_view, 2> kClusterManagers = {"kubernetes", "slurm"};

void reject_autoscale_options(const program::Arguments& arguments,
                              std::initializer_list<const char*> options,
                              const std::string& requirement) {
  for (const char* const option : options) {
    if (arguments.given(option)) {
      throw invalid_input(std::string(option) + " requires " + requirement);
    }
  }
}

AutoscalerOptions read_scaling_limits(const program::Arguments& arguments) {
  if (!arguments.given("--max-nodes")) {
    throw invalid_input("--autoscale requires --max-nodes");
  }
  const auto count = [&](const char* option, std::uint64_t min, std::uint64_t max) {
    return static_cast<std::uint32_t>(arguments.integer(option, min, max));
  };
  const auto duration = [&](const char* option) -> Duration {
    constexpr std::chrono::milliseconds kYear = std::chrono::days(365);
    return std::min(arguments.duration(option), kYear);
  };
  const std::uint32_t max_nodes = count("--max-nodes", 1, kNodesMax);
  return {.rule = {.min_nodes = count("--min-nodes", 0, max_nodes),
                   .max_nodes = max_nodes,
                   .node_slots = count("--node-slots", 1, 64),
                   .scale_down_after = duration("--scale-down-after")},
          .start_timeout = duration("--node-start-timeout")};
}

void read_slurm_options(const program::Arguments& arguments, AutoscaleRequest& request) {
  if (arguments.given("--tls-cert")) {
    throw invalid_input(
        "--autoscale slurm must issue certificates to its nodes; replace the --tls-* options with "
        "--auto-tls");
  }
  request.manager = AutoscaleRequest::Manager::kSlurm;
  request.kernel = arguments.text("--kernel");
  // Unless a standby can take over, the jobs would use up the allocation for nothing.
  request.options.releases_on_stop = !arguments.given("--database");
  if (arguments.given("--sbatch-options")) {
    std::istringstream words(arguments.text("--sbatch-options"));
    request.sbatch_options.assign(std::istream_iterator<std::string>(words), {});
  }
  if (arguments.given("--slurm-join")) {
    request.join = arguments.addresses("--slurm-join");
  }
}

}  // namespace

void add_autoscale_options(program::CommandLine& line) {
  line.group("Autoscaling")
      .option("--autoscale",
              "NAME",
              std::nullopt,
              "start and stop nodes on demand: kubernetes or slurm")
      .values(kClusterManagers)
      .option("--min-nodes", "N", "0", "nodes to keep without work")
      .option("--max-nodes", "N", std::nullopt, "maximum nodes; required with --autoscale")
      .option("--node-slots", "N", "1", "concurrent tasks per node; with Slurm, also its CPUs")
      .option("--scale-down-after", "TIME", "5min", "release capacity that is idle this long")
      .option("--node-start-timeout", "TIME", "60min", "how long jobs wait for requested nodes")
      .option("--kubernetes-deployment",
              "NAME",
              std::nullopt,
              "Deployment of the nodes, in the coordinator's namespace")
      .option("--sbatch-options",
              "TEXT",
              std::nullopt,
              "additional options for sbatch, separated by spaces")
      .option("--slurm-join",
              "LIST",
              std::nullopt,
              "coordinators that Slurm nodes join (default: the advertised address)");
}

std::optional<AutoscaleRequest> read_autoscale_options(const program::Arguments& arguments) {
  const std::string manager =
      arguments.given("--autoscale") ? arguments.choice("--autoscale", kClusterManagers) : "";
  if (manager != "slurm") {
    reject_autoscale_options(arguments, {"--sbatch-options", "--slurm-join"}, "--autoscale slurm");
  }
  if (manager != "kubernetes") {
    reject_autoscale_options(arguments, {"--kubernetes-deployment"}, "--autoscale kubernetes");
  }
  if (manager.empty()) {
    reject_autoscale_options(arguments,
                             {"--min-nodes",
                              "--max-nodes",
                              "--node-slots",
                              "--scale-down-after",
                              "--node-start-timeout"},
                             "--autoscale");
    return std::nullopt;
  }
  AutoscaleRequest request;
  request.options = read_scaling_limits(arguments);
  if (manager == "slurm") {
    read_slurm_options(arguments, request);
  } else if (arguments.given("--kubernetes-deployment")) {
    request.deployment = arguments.text("--kubernetes-deployment");
  } else {
    throw invalid_input("--autoscale kubernetes requires --kubernetes-deployment");
  }
  return request;
}

}  // namespace gradmill::coordinator
