// Nodes as Slurm batch jobs.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "coordinator/autoscale/node_group.h"

namespace gradmill::coordinator {

struct SlurmOptions {
  std::string job_name{};  ///< Distinguishes this cluster's jobs from the user's other jobs.
  std::uint32_t cpus = 1;  ///< Per job.
  std::vector<std::string> sbatch_options{};
  std::vector<std::string> node_command{};  ///< Must not contain secrets; --name is appended.
  bool is_remote = false;  ///< Whether nodes accept connections from other machines.
  /// Returns NAME=VALUE entries for new jobs. Slurm does not list a job's environment.
  std::function<std::vector<std::string>()> secrets{};
};

/// Returns a group with one job per node, which runs sbatch, squeue and scancel from the PATH. The
/// jobs do not inherit the coordinator's credentials.
[[nodiscard]] std::unique_ptr<NodeGroup> make_slurm_group(SlurmOptions options);

}  // namespace gradmill::coordinator
