// Evaluates two model versions on the same rows, so that the registry can decide on a promotion.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/blob_loader.h"
#include "base/diagnostic.h"
#include "model/model.h"
#include "protocol/job_specification.h"
#include "protocol/promotion.h"

namespace gradmill::engine {

/// Read access to a cluster, from a client or within the coordinator. Each function throws
/// Error(kNotFound) for something that does not exist.
struct PromotionSource {
  std::function<VersionSummary(const std::string& reference)> version;
  std::function<JobSpecification(const VersionSummary& version)> training_job;
  BlobLoader blob;
};

struct PromotionOptions {
  std::string reference;  ///< The candidate, as NAME@VERSION or NAME@ALIAS.
  std::string alias;
  bool force = false;  ///< Skips the comparison.
  /// The name of a table to compare on. If empty, the candidate's validation rows are used.
  std::string validation{};
  /// Parses that table. If unset, `validation` is a local file or directory.
  std::function<table::Table(const table::ReadOptions&)> read_validation{};
  model::PredictOptions run{};
};

/// What to ask of the registry, and what to tell the user.
struct Promotion {
  std::string reference;  ///< NAME@VERSION, because an alias could move during the evaluation.
  /// Unset if there is nothing to compare, or if the recorded metrics already come from the same
  /// rows and are not dominated by outliers.
  std::optional<Remeasurement> measured{};
  std::vector<std::string> notes{};  ///< The scores, and how outliers were treated.
  Diagnostics warnings{};
};

/// Evaluates the candidate and the incumbent, which holds the alias, in this process. Throws
/// Error(kInvalidInput) if they cannot be compared, and the errors of `source`.
[[nodiscard]] Promotion prepare_promotion(const PromotionSource& source,
                                          const PromotionOptions& options);

}  // namespace gradmill::engine
