// The scenarios. Each draws its parameters from the cluster's seed, and throws on a violation.
#pragma once

#include "simulation/cluster.h"

namespace gradmill::simulation {

/// Runs random jobs under random, overlapping faults and user commands. After the faults, every job
/// must end and every slot must become free.
void run_fault_scenario(Cluster& cluster);

/// Checks a bound on time or shares that a scheduling rule promises in a controlled situation.
void run_rule_scenario(Cluster& cluster);

/// Prints the scheduler's real time per task, and the slot utilisation, for large clusters.
void report_scale();

}  // namespace gradmill::simulation
