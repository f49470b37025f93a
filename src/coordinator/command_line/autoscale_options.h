// --autoscale and the options that depend on it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/program/arguments.h"
#include "coordinator/autoscale/autoscaler.h"

namespace gradmill::coordinator {

struct AutoscaleRequest {
  enum class Manager { kKubernetes, kSlurm };

  Manager manager = Manager::kKubernetes;
  AutoscalerOptions options;
  std::string deployment;  ///< Kubernetes only; the fields below are for Slurm.
  std::vector<std::string> sbatch_options;
  std::vector<Address> join;  ///< If empty, nodes join the advertised address.
  std::string kernel;
};

void add_autoscale_options(program::CommandLine& line);

/// Returns std::nullopt without --autoscale. Throws Error(kInvalidInput).
[[nodiscard]] std::optional<AutoscaleRequest> read_autoscale_options(
    const program::Arguments& arguments);

}  // namespace gradmill::coordinator
