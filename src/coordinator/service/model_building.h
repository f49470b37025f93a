// Builds model versions from finished jobs and from imported files.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "base/blob.h"
#include "coordinator/registry/model.h"
#include "coordinator/scheduler/record.h"
#include "protocol/job_specification.h"

namespace gradmill::coordinator {

/// Returns whether a job's success registers a model version.
[[nodiscard]] inline bool registers_model(const StoredJob& job) {
  return !job.options.model.empty() && job.definition.specification->prediction() == nullptr;
}

/// The result of a training job.
struct TrainedJob {
  std::string job;
  std::string model;
  std::shared_ptr<const JobSpecification> specification;
  std::uint32_t round = 0;  ///< The round that produced `weights`.
  BlobRef weights;
  std::vector<RoundError> errors{};  ///< One per validated round, in order.
  std::vector<FileRef> inputs{};     ///< The stored files that the data came from.
};

/// Evaluates a job's weights on its validation data, and builds the same model file as a client
/// would. The version has no number or creation time yet. Returns nullopt if `stop` interrupts the
/// evaluation. Errors of `load` propagate.
[[nodiscard]] std::optional<ModelAdded> trained_version(const TrainedJob& trained,
                                                        const job::BlobLoader& load,
                                                        const std::stop_token& stop);

/// Builds an unnumbered version from a model file. Throws Error(kInvalidInput) if the file is
/// malformed or does not name its activation function.
[[nodiscard]] ModelAdded imported_version(const std::string& model,
                                          const Blob& file,
                                          std::int64_t now_ms);

}  // namespace gradmill::coordinator
