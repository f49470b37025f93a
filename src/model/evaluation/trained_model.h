// The result of training: model metadata and diagnostics of model quality.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "ml/metrics/scores.h"
#include "model/evaluation/interval_calibration.h"
#include "model/evaluation/trained_members.h"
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
  IntervalCalibration intervals{};  ///< By default, from the unscaled out-of-fold residuals.
  ml::Decision decision{};
};

/// Returns the class labels by class index, or an empty list for regression.
[[nodiscard]] std::vector<std::string> labels_of(const JobSpecification& specification);

/// Builds the model file of a job, without its backbone and its crosses.
[[nodiscard]] formats::ModelFile trained_model(const JobSpecification& specification,
                                               const Outcome& outcome,
                                               const TrainedMembers& trained);

/// Gives `model` the tables of the crosses that its members use, and their names.
void add_crosses(const JobSpecification& specification,
                 const BlobLoader& load,
                 formats::ModelFile& model);

/// Returns the names of a model's crosses of several columns, as lines of bounded number and
/// length.
[[nodiscard]] std::vector<std::string> stored_crosses(const formats::ModelFile& model);
/// Likewise, the names of the derived columns that its members read.
[[nodiscard]] std::vector<std::string> stored_derived_columns(const formats::ModelFile& model);

/// Builds a model file without parameters, for checks before training.
[[nodiscard]] formats::ModelFile untrained_model(const JobSpecification& specification);

/// Throws Error(kInvalidInput) if the job's class labels and encoder, once escaped, would together
/// exceed the size limit of a model header. The job must have passed check_specification().
void check_model_fits_file(const JobSpecification& specification);

/// Returns the metrics stored in a model's metadata; empty if they are absent or malformed.
[[nodiscard]] Metrics stored_metrics(const formats::ModelFile& model);

/// Returns the warnings about a model's training data, as lines of bounded number and length.
/// A warning is encoded for storage; see decode_diagnostic().
[[nodiscard]] std::vector<std::string> stored_warnings(const formats::ModelFile& model);

/// Returns a model's TableOrigin::split as a line of bounded length.
[[nodiscard]] std::string stored_split(const formats::ModelFile& model);

/// Returns the quality warning of a model with a suspected target leak, or else an empty string.
/// A warning is encoded for storage; see decode_diagnostic().
[[nodiscard]] std::string leak_warning(const formats::ModelFile& model);

/// Returns the hyperparameters stored in a model's metadata, as (name, value) pairs.
[[nodiscard]] std::vector<std::pair<std::string, std::string>> stored_hyperparameters(
    const formats::ModelFile& model);

/// Returns the name of the selection metric that the model was trained with. Returns an empty
/// string if the metadata names no metric that is valid for `objective`.
[[nodiscard]] std::string stored_selection_metric(const formats::ModelFile& model,
                                                  ml::Objective objective);

/// Returns the metrics of the majority class or the mean on the rows of `scores`.
[[nodiscard]] Metrics baseline_metrics(const JobSpecification& specification,
                                       const ml::Scores& scores);

/// Returns a warning if a target leak is suspected, the model does not beat a constant baseline, or
/// training ended far worse than its best round, and an empty string otherwise.
///
/// With imbalanced classes, an AUC clearly above chance counts as beating the baseline. `metrics`
/// is scores.metrics(); `errors` holds the error of each validated round, in order.
/// A warning is encoded for storage; see decode_diagnostic().
[[nodiscard]] std::string quality_warning(const JobSpecification& specification,
                                          const ml::Scores& scores,
                                          const Metrics& metrics,
                                          std::span<const double> errors);

}  // namespace gradmill::evaluation
