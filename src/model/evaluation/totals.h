// Makes the predictions of a job's model add up to its training totals; see ml/ensemble/balance.h.
#pragma once

#include <span>
#include <stop_token>

#include "base/blob_loader.h"
#include "model/evaluation/trained_members.h"

namespace gradmill::evaluation {

/// Returns whether the job's model is balanced, which needs the job's first shard.
[[nodiscard]] bool balances_totals(const JobSpecification& specification);

/// Predicts the rows of the first shard, which are all rows or a random sample, and applies the
/// offsets that balance `trained`. Does nothing unless balances_totals(). Errors of `load`
/// propagate, and `stop` causes Error(kCancelled).
void balance_totals(const JobSpecification& specification,
                    TrainedMembers& trained,
                    const BlobLoader& load,
                    const std::stop_token& stop = {});

/// Applies `offsets`, which are [outputs] or empty, to the members and the out-of-fold predictions
/// of `trained`, which must not have offsets yet.
void apply_offsets(const JobSpecification& specification,
                   std::span<const double> offsets,
                   TrainedMembers& trained);

/// Returns the problem with which the members of `trained` predict.
[[nodiscard]] ml::Problem trained_problem(const JobSpecification& specification,
                                          const TrainedMembers& trained);

}  // namespace gradmill::evaluation
