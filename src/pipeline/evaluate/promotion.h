// The rule for promoting a model version, which every interface applies before it moves an alias.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/blob_loader.h"
#include "pipeline/predict/prediction_input.h"
#include "protocol/job_specification.h"
#include "protocol/promotion.h"

namespace gradmill::pipeline {

/// Read access to a cluster, from a client or within the coordinator. Each function throws
/// Error(kNotFound) for something that does not exist.
struct PromotionSource {
  std::function<VersionSummary(const std::string& reference)> version{};
  std::function<JobSpecification(const VersionSummary&)> training_job{};
  BlobLoader blob{};
  /// Loads a version so that it predicts all class probabilities.
  std::function<std::shared_ptr<const model::Model>(const VersionSummary&)> load{};
  /// Reads the validation data as the input of a version.
  std::function<PredictionInput(const VersionSummary&, const model::Signature&)> read{};
};

struct PromotionOptions {
  std::string reference;  ///< The candidate, as NAME@VERSION or NAME@ALIAS.
  std::string alias;
  bool force = false;  ///< Skips the rule.
  /// Names the data of PromotionSource::read. If empty, the scores from training are compared.
  std::string validation{};
  model::PredictOptions run{};
};

/// What to ask of the registry, and what to report to the user.
struct Promotion {
  std::string reference;  ///< NAME@VERSION, because an alias could move during the evaluation.
  /// The version that held the alias during the check, or 0 if none did. Unset if forced.
  std::optional<std::uint32_t> incumbent{};
  /// The scores, if they were compared, and then the changed columns, classes and constraints.
  std::vector<std::string> notes{};
  Diagnostics warnings{};  ///< Includes "not_comparable" if the scores could not be compared.
};

/// Throws Error(kInvalidInput) with the code "promotion_refused" if the candidate is no better than
/// a constant prediction, has another target than the alias's incumbent, or is worse by its own
/// metric on the same rows. Also throws if the candidate cannot be evaluated on the validation
/// data, and the errors of `source`.
[[nodiscard]] Promotion check_promotion(const PromotionSource& source,
                                        const PromotionOptions& options);

/// Implements PromotionSource::read for a local table or image folder. Throws Error(kInvalidInput).
[[nodiscard]] PredictionInput read_validation_data(const std::string& path,
                                                   const model::Signature& signature);

}  // namespace gradmill::pipeline
