// Small, easily learned tables and training helpers for the pipeline tests.
#pragma once

#include <cmath>
#include <deque>
#include <string>
#include <vector>

#include "api/local/local_training.h"
#include "ml/learners/mlp/mlp_learner.h"
#include "pipeline/predict/evaluation.h"
#include "pipeline/submission.h"
#include "table/table_file.h"

namespace gradmill::pipeline {

/// Generates CSV rows with two numeric features (one with missing values), a categorical feature,
/// and a label of `elm`, `ash` or `fir`.
inline std::vector<std::string> tree_rows(int rows) {
  const std::vector<std::string> kinds = {"elm", "ash", "fir"};
  std::vector<std::string> all;
  for (int n = 0; n < rows; ++n) {
    const int kind = n % 3;
    const double size = 10 * kind + std::sin(n) * 3;
    all.push_back((n % 11 == 5 ? "" : std::to_string(size)) + "," + (n % 2 == 0 ? "red" : "blue") +
                  "," + std::to_string(kind * kind + std::cos(n) / 2) + "," + kinds[kind]);
  }
  return all;
}

inline std::string text_of(const std::vector<std::string>& rows) {
  std::string text = "size,colour,\"x, in m\",kind\n";
  for (const std::string& row : rows) {
    text += row + "\n";
  }
  return text;
}

/// Returns `options` with further or other values.
inline TrainingOptions with(const TrainingOptions& options, OptionValues values) {
  values.insert(options.values.begin(), options.values.end());
  return parse_training_options(values);
}

/// Returns the default recipe with networks small enough for sanitizer builds.
inline TrainingOptions small_recipe() {
  return parse_training_options(
      {{"members", "4"}, {"epochs", "40"}, {"learning_rate", "0.005"}, {"hidden", "16,16"}});
}

inline TrainingOptions small_rounds() {
  return parse_training_options({{"rounds", "6"},
                                 {"optimizer", "adam"},
                                 {"schedule", "cosine"},
                                 {"epochs", "10"},
                                 {"batch_size", "16"},
                                 {"learning_rate", "0.005"},
                                 {"hidden", "16,16"},
                                 {"standardize", "true"}});
}

/// Builds a training job from temporary files with the given contents.
inline TrainingJob job_of(const std::vector<std::string>& texts,
                          const TrainingOptions& options = small_recipe(),
                          const std::string& validation = "") {
  std::deque<table::TableFile> kept;
  DataFiles files;
  for (const std::string& text : texts) {
    files.training.push_back(kept.emplace_back(text).path());
  }
  if (!validation.empty()) {
    files.validation.push_back(kept.emplace_back(validation).path());
  }
  return create_training_job(read_data_set(files), options);
}

inline formats::ModelFile model_of(const TrainingJob& job, const LocalOptions& options = {}) {
  return train_locally(job, options).file;
}

/// Returns the configuration of an ensemble's first candidate.
inline ml::TrainingConfig first_candidate(const TrainingJob& job) {
  return dynamic_cast<const ml::MlpLearner&>(*job.specification.learner()).config();
}

inline Metrics metrics_on(const formats::ModelFile& file, const std::string& text) {
  const auto loaded = model::load_model(file, "model", model::Probabilities::kAll);
  table::Table table = table::table_of(text);
  return evaluate(*loaded, table_input(loaded->signature(), std::move(table), "table"), {}, {});
}

}  // namespace gradmill::pipeline
