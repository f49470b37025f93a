// What an executor provides to the kinds of job.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <stop_token>

#include "job/kind.h"
#include "job/preparer.h"
#include "protocol/validation_result.h"

namespace gradmill::job {

/// Validates the weights of a round. Runs in a Computation; a kind's calls never overlap.
using RoundValidator = std::function<ValidationResult(
    std::uint32_t round, const Blob& weights, const std::stop_token& stop)>;

/// Whether a job hashes its weights after each round. Only nodes and stores need digests.
enum class WeightDigests { kComputed, kOmitted };

/// What an executor provides to kinds.
struct KindServices {
  RoundValidator validate{};             ///< For a RoundsPlan.
  std::shared_ptr<Preparer> preparer{};  ///< For jobs that read files.
  WeightDigests digests = WeightDigests::kComputed;
  /// Whether nodes can exchange payloads through the store. It never affects a result.
  bool has_direct_transfers = false;
};

}  // namespace gradmill::job
