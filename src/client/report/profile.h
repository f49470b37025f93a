// The timing breakdown and parallel speed-up of a training job.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <wire/coordinator_types.h>

#include "ml/training_config.h"

namespace gradmill::client {

/// One compute node's task count, row count, and seconds spent computing, transferring and waiting.
/// Covers either one training round or the sum of all rounds.
struct NodeProfile {
  std::string node;  ///< The compute node's address, as host:port.
  std::uint32_t tasks = 0;
  std::uint64_t rows = 0;  ///< Training rows processed, counting each row once per epoch.
  double compute = 0;
  double transfer = 0;
  double wait = 0;  ///< Seconds that the node spent idle or delayed by simulated load.
};

/// The timing of one round, with an entry for every node of the job. Times are in seconds.
struct RoundProfile {
  std::int32_t round = 0;
  double seconds = 0;
  /// Seconds spent averaging weights, which count towards the training round's duration.
  double aggregate = 0;
  /// Seconds spent validating a training round's weights. Validation overlaps later rounds, so it
  /// does not count towards the round's duration.
  double validate = 0;
  std::vector<NodeProfile> nodes;
};

/// The timing of all completed rounds of a job. Times are in seconds. The `*_share` fields are
/// fractions of the total node time and sum to 1.
struct JobProfile {
  std::vector<RoundProfile> rounds;
  std::vector<NodeProfile> nodes;  ///< Per-node totals over all rounds, sorted by address.
  double seconds = 0;              ///< The sum of the rounds' durations.
  double aggregate = 0;
  double validate = 0;
  std::uint64_t rows = 0;
  double baseline_rate = 0;  ///< Measured rows per second of one node, excluding overhead.
  double rate = 0;           ///< Rows per second achieved by the whole job.
  double compute_share = 0;
  double transfer_share = 0;
  double aggregate_share = 0;
  double wait_share = 0;

  /// Returns the job's speed-up: its rows per second divided by those of a single node. The node's
  /// rate counts compute time only, without transfers or waiting. Returns 0 if unknown.
  [[nodiscard]] double speedup() const { return baseline_rate > 0 ? rate / baseline_rate : 0; }
};

/// Computes a training job's profile from its round reports, which must include task reports.
/// Returns an empty profile if `rounds` is empty.
[[nodiscard]] JobProfile compute_profile(const wire::GetJobResponse& job,
                                         const ml::TrainingConfig& rule,
                                         const std::vector<wire::RoundReport>& rounds);

/// Returns a short tuning suggestion that addresses the job's largest source of overhead.
[[nodiscard]] std::string tuning_advice(const JobProfile& profile, const wire::GetJobResponse& job);

}  // namespace gradmill::client
