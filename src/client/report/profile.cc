#include "client/report/profile.h"

#include <algorithm>
#include <map>

#include <fmt/core.h>

#include "client/report/formatting.h"
#include "client/request/program_name.h"

namespace gradmill::client {
namespace {

// With fewer seconds of computation per round than this, round-trip latency dominates.
constexpr double kShortRound = 0.002;
// Overhead below this fraction of the nodes' time is not worth tuning.
constexpr double kNegligibleOverhead = 0.1;

std::uint64_t rows_of(const wire::GetJobResponse& job,
                      const ml::TrainingConfig& rule,
                      const wire::TaskReport& task) {
  if (rule.steps_per_round > 0) {
    return std::uint64_t{rule.steps_per_round} * rule.batch_size;
  }
  const auto shard = static_cast<std::size_t>(task.shard) - 1;
  return shard < job.shard_rows.size() ? static_cast<std::uint64_t>(job.shard_rows[shard]) *
                                             static_cast<std::uint64_t>(task.epochs)
                                       : 0;
}

RoundProfile round_profile(const wire::GetJobResponse& job,
                           const ml::TrainingConfig& rule,
                           const wire::RoundReport& report,
                           const std::map<std::string, NodeProfile>& names) {
  std::map<std::string, NodeProfile> nodes = names;
  for (const wire::TaskReport& task : report.tasks) {
    NodeProfile& node = nodes[task.node];
    ++node.tasks;
    node.rows += rows_of(job, rule, task);
    node.compute += task.compute;
    node.transfer += task.transfer;
  }
  RoundProfile round{report.round, report.seconds, report.aggregate, report.validate, {}};
  for (auto& [name, node] : nodes) {
    node.node = name;
    // Tasks in different slots overlap, so their total time can exceed that of the round.
    node.wait = std::max(0.0, report.seconds - report.aggregate - node.compute - node.transfer);
    round.nodes.push_back(node);
  }
  return round;
}

void add(NodeProfile& to, const NodeProfile& node) {
  to.node = node.node;
  to.tasks += node.tasks;
  to.rows += node.rows;
  to.compute += node.compute;
  to.transfer += node.transfer;
  to.wait += node.wait;
}

void set_shares(JobProfile& profile) {
  const double aggregate = profile.aggregate * static_cast<double>(profile.nodes.size());
  double compute = 0;
  double transfer = 0;
  double wait = 0;
  for (const NodeProfile& node : profile.nodes) {
    compute += node.compute;
    transfer += node.transfer;
    wait += node.wait;
  }
  const double all = compute + transfer + wait + aggregate;
  if (all > 0) {
    profile.compute_share = compute / all;
    profile.transfer_share = transfer / all;
    profile.wait_share = wait / all;
    profile.aggregate_share = aggregate / all;
  }
  if (compute > 0) {
    profile.baseline_rate = static_cast<double>(profile.rows) / compute;
  }
  if (profile.seconds > 0) {
    profile.rate = static_cast<double>(profile.rows) / profile.seconds;
  }
}

std::string percent(double share) { return fmt::format("{:.0f} %", share * 100); }

/// Returns the ratio of the slowest node's time per row to the fastest node's.
double speed_imbalance(const JobProfile& profile) {
  double slowest = 0;
  double fastest = 0;
  for (const NodeProfile& node : profile.nodes) {
    if (node.rows > 0 && node.compute > 0) {
      const double each = node.compute / static_cast<double>(node.rows);
      slowest = std::max(slowest, each);
      fastest = fastest == 0 ? each : std::min(fastest, each);
    }
  }
  return fastest > 0 ? slowest / fastest : 1;
}

/// Explains why nodes were idle although there were enough shards, and suggests a remedy.
std::string explain_idle_nodes(const wire::GetJobResponse& job) {
  const std::vector<wire::NodeReport>& nodes = job.status.nodes;
  const auto most = [&](std::int64_t wire::NodeReport::* count) {
    return *std::max_element(nodes.begin(), nodes.end(), [&](const auto& node, const auto& other) {
      return node.*count < other.*count;
    });
  };
  std::uint64_t refused = 0;
  std::uint64_t failed = 0;
  for (const wire::NodeReport& node : nodes) {
    refused += static_cast<std::uint64_t>(node.refused);
    failed += static_cast<std::uint64_t>(node.failed);
  }
  if (refused > 0 && refused >= failed) {
    const wire::NodeReport node = most(&wire::NodeReport::refused);
    return ": simulated load refused " + std::to_string(refused) + " task attempts, " +
           std::to_string(node.refused) + " of them at " + node.node +
           "; lower that node's load probability or remove the node.";
  }
  if (failed > 0) {
    const wire::NodeReport node = most(&wire::NodeReport::failed);
    return ": " + std::to_string(failed) + " tasks failed or were lost, " +
           std::to_string(node.failed) + " of them at " + node.node +
           "; consider removing that node (for details: " + program_name() + " job logs).";
  }
  return ": no task was refused or lost, so either other jobs occupied the slots (raise --share)"
         " or the tasks of a round finished at different times (use more, smaller shards).";
}

std::string advice_on_waits(const JobProfile& profile, const wire::GetJobResponse& job) {
  const std::string lost = "The nodes waited for " + percent(profile.wait_share) + " of the time";
  const std::size_t nodes = profile.nodes.size();
  const std::size_t shards = job.shard_rows.size();
  if (shards < nodes) {
    return lost + ": " + std::to_string(shards) + (shards == 1 ? " shard keeps" : " shards keep") +
           " no more than " + std::to_string(shards) + " of " + std::to_string(nodes) +
           " nodes busy; split the data into more files.";
  }
  if (shards % nodes != 0 && shards < 4 * nodes) {
    return lost + ": " + std::to_string(shards) + " shards do not divide evenly among " +
           std::to_string(nodes) + " nodes; use a multiple of " + std::to_string(nodes) +
           " files, or many more files.";
  }
  if (speed_imbalance(profile) > 1.5) {
    return lost +
           fmt::format(": the slowest node takes {:.1f} times as long per row as the fastest",
                       speed_imbalance(profile)) +
           "; remove it or give it smaller shards.";
  }
  return lost + explain_idle_nodes(job);
}

}  // namespace

JobProfile compute_profile(const wire::GetJobResponse& job,
                           const ml::TrainingConfig& rule,
                           const std::vector<wire::RoundReport>& rounds) {
  std::map<std::string, NodeProfile> names;
  for (const wire::RoundReport& report : rounds) {
    for (const wire::TaskReport& task : report.tasks) {
      names[task.node] = {};
    }
  }
  JobProfile profile;
  std::map<std::string, NodeProfile> sums;
  for (const wire::RoundReport& report : rounds) {
    RoundProfile round = round_profile(job, rule, report, names);
    profile.seconds += round.seconds;
    profile.aggregate += round.aggregate;
    profile.validate += round.validate;
    for (const NodeProfile& node : round.nodes) {
      add(sums[node.node], node);
      profile.rows += node.rows;
    }
    profile.rounds.push_back(std::move(round));
  }
  for (const auto& [name, node] : sums) {
    profile.nodes.push_back(node);
  }
  set_shares(profile);
  return profile;
}

std::string tuning_advice(const JobProfile& profile, const wire::GetJobResponse& job) {
  if (profile.rounds.empty() || profile.nodes.empty()) {
    return "No round has completed yet.";
  }
  const std::size_t nodes = profile.nodes.size();
  if (nodes == 1) {
    return "One node did all the work; a second node could halve the " +
           percent(profile.compute_share) + " of the time spent computing.";
  }
  const double each =
      profile.compute_share * profile.seconds / static_cast<double>(profile.rounds.size());
  if (each < kShortRound && profile.compute_share < 0.5) {
    return fmt::format("A node computes only {:.2f} ms per round", each * 1000) +
           "; longer rounds (more --epochs or --steps-per-round, fewer <rounds>) would amortise"
           " the round-trip latency.";
  }
  if (1 - profile.compute_share < kNegligibleOverhead) {
    return "Overhead is low; more nodes would help, up to one for each of the " +
           std::to_string(job.shard_rows.size()) + " shards.";
  }
  const double most =
      std::max({profile.wait_share, profile.transfer_share, profile.aggregate_share});
  if (most == profile.wait_share) {
    return advice_on_waits(profile, job);
  }
  if (most == profile.transfer_share) {
    return "Transfer took " + percent(profile.transfer_share) +
           " of the time: longer rounds (more --epochs or --steps-per-round, fewer <rounds>) or a"
           " faster network would help.";
  }
  return "The coordinator's averaging took " + percent(profile.aggregate_share) +
         " of the time: longer rounds, or fewer and larger shards, would help.";
}

}  // namespace gradmill::client
