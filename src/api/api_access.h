// Converts between the types of the public API and those of the pipeline.
#pragma once

#include <cmath>
#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "api/local/local_training.h"
#include "gradmill/gradmill.h"
#include "ml/ensemble/fit_progress.h"
#include "model/formats/model_file.h"
#include "model/model.h"
#include "pipeline/plan/training_job.h"
#include "pipeline/predict/prediction_input.h"
#include "pipeline/predict/row_details.h"
#include "pipeline/submission.h"

namespace gradmill::pipeline {

/// The contents of a Dataset.
struct SourceTable {
  table::Table table{};
  std::vector<std::string> files = {"the data"};  ///< For messages; one per Table::file_ends.
};

/// Has access to the private members of the public classes.
struct ApiAccess {
  [[nodiscard]] static Dataset make_dataset(SourceTable source);
  /// Returns the contents for modification, after copying them if they are shared.
  [[nodiscard]] static SourceTable& contents(Dataset& data);
  /// Loads a model; see model::load_model().
  [[nodiscard]] static Model make_model(formats::ModelFile file, const std::string& name);
  /// Loads the content of a safetensors file.
  [[nodiscard]] static Model make_model(const SharedBytes& bytes, const std::string& name);
  /// Serialises a model as a safetensors file.
  [[nodiscard]] static SharedBytes model_bytes(const Model& trained);
  [[nodiscard]] static const model::Model& loaded(const Model& trained);
};

/// Returns items that read from `items`, which must outlive them. Throws Error(kInvalidInput) if a
/// file does not exist.
[[nodiscard]] ItemSet borrow_items(std::span<const InputItem> items);

[[nodiscard]] ModelInput input_of(const std::optional<BackboneInfo>& backbone);

/// Translate the data of train() and train_images(). They throw Error(kInvalidInput).
[[nodiscard]] TrainingInput training_input(Dataset data, const TrainOptions& options);
[[nodiscard]] TrainingInput training_input(std::span<const InputItem> images,
                                           const TrainOptions& options);

[[nodiscard]] TrainResult make_train_result(Model trained,
                                            table::Schema schema,
                                            const Diagnostic& quality_warning);

/// Implements Model::predict() and Model::predict_classes() for a model that runs anywhere.
[[nodiscard]] PredictionResult predict_table(const model::Model& loaded,
                                             Dataset data,
                                             const RunOptions& options,
                                             bool keeps_probabilities = true);

/// Implements Model::predict_items() for a model that runs anywhere.
[[nodiscard]] PredictionResult predict_input_items(const model::Model& loaded,
                                                   std::span<const InputItem> items,
                                                   const RunOptions& options);

[[nodiscard]] PredictionResult to_prediction_result(const PredictionsView& view,
                                                    const RowDetails& details = {});

/// Reads or consumes the data of `given`, keeping the columns `keep`. Throws Error(kInvalidInput).
[[nodiscard]] PredictionInput input_to_evaluate(EvaluationInput& given,
                                                const model::Signature& signature,
                                                const std::vector<std::string>& keep,
                                                const std::stop_token& stop);

/// Replaces or adds the columns `names`. Throws Error(kInvalidInput) if the shapes differ.
void set_targets(table::Table& table, Dataset targets, const std::vector<std::string>& names);

/// Resolves RunOptions::threads. Throws Error(kInvalidInput) if it is out of range.
[[nodiscard]] int thread_count(const RunOptions& options);

/// Returns the number of rows. Throws Error(kInvalidInput) if the shape is inconsistent.
[[nodiscard]] std::size_t matrix_rows(const MatrixView& matrix);

/// Converts a number to a cell as the table readers do, which turn -0 into 0.
[[nodiscard]] inline table::Cell numeric_cell(double value) {
  return std::isfinite(value) ? table::Cell::of_number(value + 0.0) : table::Cell();
}

using ProgressCallback = std::function<void(const TrainProgress&)>;

/// Returns a function that calls `callback`, if that is set, until it throws. A display that fails
/// must not end a training.
[[nodiscard]] ProgressCallback without_exceptions(ProgressCallback callback);

/// Records the latest validated epoch of the zero-based `fit`.
void set_latest_epoch(TrainProgress& to, std::uint32_t fit, const ml::EpochMetrics& point);

/// Appends an epoch to TrainResult::history, if it belongs to an image network.
void add_to_history(const ml::EpochMetrics& point, TrainResult& result);

}  // namespace gradmill::pipeline
