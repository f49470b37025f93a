// Builds model versions from finished jobs and from imported files.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/blob.h"
#include "base/blob_loader.h"
#include "coordinator/scheduler/record.h"
#include "coordinator/scheduler/registry/model.h"
#include "job/assembly.h"
#include "model/model_target.h"
#include "protocol/job_specification.h"

namespace gradmill::coordinator {

/// Returns whether a job's success registers a model version.
[[nodiscard]] inline bool registers_model(const StoredJob& job) {
  return !job.options.model.empty() && job.definition.specification->prediction() == nullptr;
}

/// Serialises a model as a safetensors file.
[[nodiscard]] Blob model_blob(const formats::ModelFile& model);

/// Describes the model of a job, whose submitted specification had `job_digest`. The version has no
/// number or creation time yet.
[[nodiscard]] ModelAdded trained_version(const job::TrainingOutputs& outputs,
                                         const job::AssembledModel& model,
                                         const SubmitOptions& options,
                                         const Digest& job_digest);

/// Reads the target of a model file, or returns nullopt if the file is unreadable or damaged.
[[nodiscard]] std::optional<model::ModelTarget> target_of(const BlobRef& file,
                                                          const BlobLoader& load);

/// Builds an unnumbered version from a model file. Throws Error(kInvalidInput) if the file is
/// malformed or does not name its activation function.
[[nodiscard]] ModelAdded imported_version(const std::string& model,
                                          const Blob& file,
                                          std::int64_t now_ms);

}  // namespace gradmill::coordinator
