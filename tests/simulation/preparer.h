// The simulated stages that come before fitting.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "simulation/workload.h"

namespace gradmill::simulation {

/// Returns a preparer that checks the embeddings that it is given, and then continues with
/// Workload::planned(). `workloads` must outlive it.
[[nodiscard]] std::shared_ptr<job::Preparer> make_preparer(
    const std::map<std::string, Workload>& workloads);

}  // namespace gradmill::simulation
