// The result of training: model metadata and diagnostics of model quality.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "model/evaluation/scores.h"
#include "model/formats/model_file.h"
#include "protocol/job_specification.h"

namespace gradmill::evaluation {

/// Identifies the training round whose weights became a job's final model, together with its
/// validation metrics.
struct Outcome {
  std::string job;  ///< The job ID; empty for local training.
  std::uint32_t round = 0;
  std::optional<double> validation_error{};
  Metrics metrics{};
};

/// Returns the class labels by class index, or an empty list for regression.
[[nodiscard]] std::vector<std::string> labels_of(const TrainingPlan& plan);

/// Returns the leading part of a job's `weights` that has been trained by the end of round `round`:
/// the completed members of an ensemble, or all weights of a single network.
[[nodiscard]] std::string_view trained_weights(const TrainingPlan& plan,
                                               std::uint32_t round,
                                               std::string_view weights);

/// Builds a model file with topology and metadata but no parameters. Client and coordinator both
/// use it, so they write identical files. Throws Error(kNotFound) if a hyperparameter search has
/// not trained an ensemble member yet.
[[nodiscard]] formats::ModelFile model_without_weights(const JobSpecification& specification,
                                                       const Outcome& outcome);

/// Throws Error(kInvalidInput) if the job's class labels and encoder, once escaped, would together
/// exceed the size limit of a model header. The job must have passed check_specification().
void check_model_fits_file(const JobSpecification& specification);

/// Returns the metrics stored in a model's metadata; empty if they are absent or malformed.
[[nodiscard]] Metrics stored_metrics(const formats::ModelFile& model);

/// Returns the hyperparameters stored in a model's metadata, as (name, value) pairs.
[[nodiscard]] std::vector<std::pair<std::string, std::string>> stored_hyperparameters(
    const formats::ModelFile& model);

/// Returns the name of the selection metric that the model was trained with. Returns an empty
/// string if the metadata names no metric that is valid for `objective`.
[[nodiscard]] std::string stored_selection_metric(const formats::ModelFile& model,
                                                  ml::Objective objective);

/// Returns a warning if the model does not beat a constant baseline or if training ended far worse
/// than its best round, and an empty string otherwise.
///
/// With imbalanced classes, an AUC clearly above chance counts as beating the baseline. `metrics`
/// is scores.metrics(); `errors` holds the error of each validated round, in order.
[[nodiscard]] std::string quality_warning(const TrainingPlan& plan,
                                          const Scores& scores,
                                          const Metrics& metrics,
                                          std::span<const double> errors);

}  // namespace gradmill::evaluation
