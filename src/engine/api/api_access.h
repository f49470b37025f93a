// Converts between the types of the public API and those of the engine.
#pragma once

#include <cmath>
#include <cstddef>
#include <string>
#include <vector>

#include "engine/local_training.h"
#include "engine/training_job.h"
#include "gradmill/gradmill.h"
#include "model/formats/model_file.h"
#include "model/model.h"

namespace gradmill::engine {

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
};

/// Validates the arguments of train() and builds a job that either executor can run. Throws
/// Error(kInvalidInput).
[[nodiscard]] TrainingJob plan_training(Dataset data, const TrainOptions& options);

/// Builds the model and the diagnostics of a job that has produced weights.
[[nodiscard]] TrainResult make_train_result(TrainingJob job, const LocalResult& result);

/// Implements Model::predict() for a model that runs anywhere.
[[nodiscard]] PredictionResult predict_table(const model::Model& loaded,
                                             Dataset data,
                                             const RunOptions& options);

/// Resolves RunOptions::threads. Throws Error(kInvalidInput) if it is out of range.
[[nodiscard]] int thread_count(const RunOptions& options);

/// Returns the number of rows. Throws Error(kInvalidInput) if the shape is inconsistent.
[[nodiscard]] std::size_t matrix_rows(const MatrixView& matrix);

/// Converts a number to a cell as the table readers do, which turn -0 into 0.
[[nodiscard]] inline table::Cell numeric_cell(double value) {
  return std::isfinite(value) ? table::Cell::of_number(value + 0.0) : table::Cell();
}

}  // namespace gradmill::engine
