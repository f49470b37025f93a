// The select stage: turns the results of a job's tasks into the members of a model.
#pragma once

#include <span>
#include <vector>

#include "base/blob.h"
#include "base/blob_loader.h"
#include "ml/crosses/cross_tables.h"
#include "ml/ensemble/portfolio.h"
#include "protocol/job_specification.h"

namespace gradmill::evaluation {

struct TrainedMembers {
  std::vector<ml::WeightedMember> members{};
  ml::Selection selection{};      ///< Empty for training in rounds.
  std::vector<double> offsets{};  ///< Those that have been applied; see totals.h.
};

/// Decodes the fit records in `results`, which must outlive them. Throws Error(kInvalidInput).
[[nodiscard]] std::vector<ml::FitRecord> fit_records(std::span<const Blob> results);

/// `results` are the weights of a round, or the records of an ensemble's leading fits. Throws Error
/// if they cannot belong to the job.
[[nodiscard]] TrainedMembers trained_members(const JobSpecification& specification,
                                             std::span<const Blob> results);

/// Returns the tables that `members` need, or null if they need none; see ml::cross_tables().
/// Errors of `load` propagate.
[[nodiscard]] ml::CrossTablesPtr trained_crosses(const JobSpecification& specification,
                                                 std::span<const ml::WeightedMember> members,
                                                 const BlobLoader& load,
                                                 std::optional<std::uint32_t> held_out = {});

/// Returns the network that the job has trained below its members, if any. It views `results`.
[[nodiscard]] std::optional<ml::TrainedBackbone> trained_backbone(
    const JobSpecification& specification, std::span<const Blob> results);

/// Returns members without parameters: those of every listed candidate.
[[nodiscard]] TrainedMembers untrained_members(const JobSpecification& specification);

}  // namespace gradmill::evaluation
