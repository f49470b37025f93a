// Creates the built-in kinds of job: training in rounds, ensembles, single networks and batch
// prediction.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <stop_token>
#include <vector>

#include "job/kind.h"
#include "protocol/job_specification.h"
#include "protocol/validation_result.h"

namespace gradmill::evaluation {
class ValidationRows;
}

namespace gradmill::job {

/// What a job computes. Immutable.
struct Definition {
  std::shared_ptr<const JobSpecification> specification;
  std::vector<std::uint64_t> shard_rows;  ///< The row count of each of its shards.
};

/// Validates the weights of a round. Runs in a Computation; a kind's calls never overlap.
using RoundValidator = std::function<ValidationResult(
    std::uint32_t round, const Blob& weights, const std::stop_token& stop)>;

/// Returns a validator that evaluates on `rows`, which nothing else may use meanwhile.
[[nodiscard]] RoundValidator make_validator(std::shared_ptr<evaluation::ValidationRows> rows);

/// Returns the commit that creates a job. `weights` are the initial weights of a training job or
/// the fit of a network job, with digest and bytes. Ensembles and prediction jobs ignore them.
[[nodiscard]] Commit initial_commit(const Definition& definition, const Blob& weights);

/// Whether a training job hashes its weights after each round. Only nodes and stores need digests.
enum class WeightDigests { kComputed, kOmitted };

/// Creates the kind that continues from `state`, which includes at least the initial commit. Only
/// training jobs need `validate`. Quick enough to call under a lock.
[[nodiscard]] std::unique_ptr<Kind> make_kind(const Definition& definition,
                                              const DurableState& state,
                                              RoundValidator validate,
                                              WeightDigests digests = WeightDigests::kComputed);

}  // namespace gradmill::job
