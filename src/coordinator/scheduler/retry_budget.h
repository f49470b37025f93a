// Decides when to give up on a task (rule 9).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "coordinator/scheduler/policy/policy.h"
#include "coordinator/scheduler/record.h"

namespace gradmill::coordinator::sched {

/// What has gone wrong with a task since its latest checkpoint.
struct RetryBudget {
  std::vector<NodeId> failures{};  ///< The node of each error or invalid result.
  std::vector<NodeId> crashes{};   ///< The node of each process that died while running the task.
  std::optional<NodeId> diverged_on{};  ///< Another node has yet to confirm the divergence.

  [[nodiscard]] bool is_untouched() const {
    return failures.empty() && crashes.empty() && !diverged_on;
  }

  /// Returns those of `nodes` where the task has not diverged and has gone wrong least often.
  [[nodiscard]] std::vector<NodeId> preferred(std::vector<NodeId> nodes) const;

  /// Returns whether the task has gone wrong on each of `nodes`, and there is at least one.
  [[nodiscard]] bool covers(const std::vector<NodeId>& nodes) const;

  /// Returns whether enough nodes have tried the items that still have the worker fault `fault`.
  [[nodiscard]] bool confirms(RowError fault, const std::vector<NodeId>& eligible) const;

  /// Returns why the job must fail, if the budget is exhausted. `task` names the task, and `latest`
  /// describes the latest incident, starting with its node.
  [[nodiscard]] std::optional<EndReason> verdict(const std::vector<NodeId>& eligible,
                                                 const std::string& task,
                                                 const std::string& latest) const;
};

}  // namespace gradmill::coordinator::sched
