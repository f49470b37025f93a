// A learner whose fits are cheap hashes of their inputs.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/blob.h"
#include "ml/ensemble/learner.h"

namespace gradmill::simulation {

/// The behaviour of all fits of an ensemble job.
struct FitBehaviour {
  double work = 1;           ///< See ml::FitCost. Only costly fits run speculatively.
  std::uint32_t rounds = 1;  ///< Of each fit, if the job has several shards.
  std::optional<ml::FitSpec> diverges{};
};

/// Returns a learner that always offers larger candidates and variations. Simulated nodes call
/// fit_output() and round_output() instead of its methods.
[[nodiscard]] ml::LearnerPtr make_learner(std::uint32_t folds,
                                          std::uint64_t seed,
                                          const FitBehaviour& behaviour);

/// Returns the record of a fit that does not diverge.
[[nodiscard]] std::string fit_output(std::uint64_t seed, const ml::FitRequest& request);

/// Returns a shard's answer. The message is an ml::FitRequest that grows with each round.
[[nodiscard]] std::string round_output(const BlobRef& shard,
                                       std::string_view message,
                                       std::span<const Blob> attachments);

}  // namespace gradmill::simulation
