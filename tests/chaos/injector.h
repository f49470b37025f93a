// Carries out a plan on a cluster.
#pragma once

#include <atomic>
#include <vector>

#include "chaos/measures.h"
#include "chaos/plan.h"
#include "chaos/run_clock.h"
#include "chaos/stage.h"

namespace gradmill::chaos {

/// Performs the steps of `plan` on schedule, and returns one record per planned injection. Skips
/// faults that cannot be injected. Once `interrupted`, it returns without healing active faults.
/// Throws if a process does not start or exit.
[[nodiscard]] std::vector<MadeInjection> inject(const Plan& plan,
                                                Stage& stage,
                                                const RunClock& clock,
                                                const std::atomic<bool>& interrupted);

}  // namespace gradmill::chaos
