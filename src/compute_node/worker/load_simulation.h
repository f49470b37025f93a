// Simulated load: a node that is sometimes busy with something else.
#pragma once

#include <cstdint>
#include <string>

#include "base/digest.h"
#include "protocol/task.h"

namespace gradmill::node {

/// Decides whether simulated load affects an attempt. Each draw is a pure function of the node's
/// seed and address, the job's digest, and the attempt's round, shard and number. Refusals and
/// delays are drawn independently. Immutable.
class LoadSimulation {
 public:
  /// `probability` is in [0, 1]; `address` is where the node listens, host:port.
  LoadSimulation(double probability, std::uint64_t seed, std::string address);

  [[nodiscard]] double probability() const { return probability_; }
  /// Returns whether the node refuses the attempt.
  [[nodiscard]] bool refuses(const Digest& job_digest, const TaskId& task, LoadRule rule) const;
  /// Returns whether the node delays the attempt after accepting it.
  [[nodiscard]] bool delays(const Digest& job_digest, const TaskId& task) const;

 private:
  [[nodiscard]] bool draw(const Digest& job_digest, const TaskId& task, const char* stream) const;

  double probability_;
  std::uint64_t seed_;
  std::string address_;
};

}  // namespace gradmill::node
