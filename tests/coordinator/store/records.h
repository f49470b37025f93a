// Sample records, with non-default values in their fields.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "coordinator/scheduler/record.h"

namespace gradmill::coordinator::storage {

/// Returns a binary blob that is too large to be stored inline. Equal seeds give equal blobs.
[[nodiscard]] Blob large_blob(std::uint32_t seed);

[[nodiscard]] JobSpecification specification(std::uint64_t seed = 1);
/// Returns the shards and initial weights of specification().
[[nodiscard]] std::vector<Blob> blobs();
[[nodiscard]] JobAdded added(const std::string& job, std::uint64_t seed = 1);
/// Returns a job whose only input is `shard`.
[[nodiscard]] JobAdded added_with(const std::string& job, const Blob& shard);
/// Returns the input blobs of a sample job, which must be stored before the job is committed.
[[nodiscard]] const std::vector<Blob>& inputs_of(const JobAdded& job);
/// Returns a round that replaces entry 0 and the weights output, and deletes the entry `round`.
[[nodiscard]] JobCommitted finished(const std::string& job, std::uint32_t round);
/// Returns a round whose weights are large_blob(round).
[[nodiscard]] JobCommitted finished_large(const std::string& job, std::uint32_t round);
/// Returns a commit before round 1 that stores "fit N" in the recomputable entry 1 + `fit`.
[[nodiscard]] JobCommitted fitted(const std::string& job, std::uint32_t fit);
[[nodiscard]] QueryStatistics statistics();
[[nodiscard]] StateChanged ended(const std::string& job);
[[nodiscard]] StateChanged moved(const std::string& job, JobState state);
/// Returns a prediction job with 30 rows.
[[nodiscard]] JobAdded predicting(const std::string& job);
[[nodiscard]] JobCommitted predicted(const std::string& job,
                                     std::uint64_t first_row,
                                     std::uint64_t rows);
[[nodiscard]] ModelAdded registered(const std::string& model, std::uint32_t version);
[[nodiscard]] ModelAliases aliased(const std::string& model, std::uint32_t champion);
[[nodiscard]] JobLogged logged(const std::string& job, std::uint64_t sequence);

/// Returns a history with every type of record, which leaves three jobs and one model version.
[[nodiscard]] std::vector<Record> sample_history();

}  // namespace gradmill::coordinator::storage
