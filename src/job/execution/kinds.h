// Creates the built-in kinds of job: preparing data, training in rounds, ensembles and batch
// prediction.
#pragma once

#include <functional>
#include <memory>
#include <stop_token>

#include "job/kind.h"
#include "job/preparer.h"
#include "protocol/validation_result.h"

namespace gradmill::evaluation {
class ValidationCacheBudget;
}

namespace gradmill::job {

/// Validates the weights of a round. Runs in a Computation; a kind's calls never overlap.
using RoundValidator = std::function<ValidationResult(
    std::uint32_t round, const Blob& weights, const std::stop_token& stop)>;

/// Returns a validator that caches the job's validation rows within `budget`, which must outlive
/// it.
[[nodiscard]] RoundValidator make_validator(const Definition& definition,
                                            BlobLoader load,
                                            evaluation::ValidationCacheBudget& budget);

/// Returns the commit that creates a job. Errors of `load`, which provides its inputs, propagate.
[[nodiscard]] Commit initial_commit(const Definition& definition, const BlobLoader& load);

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

/// Creates the kind that continues from `state`, which includes at least the initial commit. Quick
/// enough to call under a lock.
[[nodiscard]] std::unique_ptr<Kind> make_kind(const Definition& definition,
                                              const DurableState& state,
                                              KindServices services);

}  // namespace gradmill::job
