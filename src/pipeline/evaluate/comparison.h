// Collects the predictions of several models for the same labelled rows.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gradmill/evaluation_options.h"
#include "pipeline/predict/evaluation.h"

namespace gradmill::pipeline {

/// A model's predictions for every row of the data.
struct ComparedModel {
  std::string name;
  PredictionLayout layout;
  Predictions predictions;
  std::vector<std::uint32_t> classes;  ///< The index in Comparison::labels of each of its classes.
  std::optional<double> threshold;     ///< If it was tuned.
  std::string training = "null";       ///< See evaluation::training_summary().
};

/// Predictions and true values in common terms.
struct Comparison {
  std::vector<ComparedModel> models;
  /// The classes of all models, then those that only the data has. Empty if there are `targets`.
  std::vector<std::string> labels;
  std::uint32_t positive_class = 1;  ///< That of the first model.
  std::vector<std::string> targets;  ///< The columns of a regression or of a multi-label task.
  bool is_multi_label = false;
  /// The rows that have a label, a positive weight and a prediction from every model. Not empty.
  model::Rows rows;
  std::vector<double> truth;    ///< For every row of the data: its class index, or its targets.
  std::vector<double> weights;  ///< Likewise; empty if the rows are unweighted.
  std::map<std::string, model::Rows> groups;  ///< A partition of `rows`, or empty.
  /// The column by which a model was validated in groups, if the data has it. The bootstrap draws
  /// all rows of a subject together.
  std::string subject_column;
  std::vector<std::uint64_t> subjects;  ///< For every row of the data, a hash of that column.
  Diagnostics warnings;
};

/// Reads the data for a model, with the columns `keep` among its RowDetails.
using ComparisonReader = std::function<PredictionInput(const std::vector<std::string>& keep)>;

/// Builds a Comparison with only one model and its input in memory at a time. Not thread-safe.
class ComparisonBuilder {
 public:
  /// Throws Error(kInvalidInput) for invalid options.
  explicit ComparisonBuilder(EvaluationOptions options);

  /// Predicts the data with a model that returns all class probabilities. Throws
  /// Error(kInvalidInput) if the data has no labels for it, or other labels than for the first.
  void add(const std::string& name,
           const model::Model& model,
           const ComparisonReader& read,
           const model::PredictOptions& run);

  /// Sets ComparedModel::training of the model that was added last.
  void describe_training(std::string summary) {
    result_.models.back().training = std::move(summary);
  }

  /// Requires a call of add(). Throws Error(kInvalidInput) if no row can be evaluated.
  [[nodiscard]] Comparison finish() &&;

 private:
  [[nodiscard]] PredictionInput read_with_columns(const ComparisonReader& read) const;
  void describe_task(const model::Signature& signature, const PredictionInput& input);
  [[nodiscard]] std::vector<std::uint32_t> add_classes(const std::vector<std::string>& labels);
  [[nodiscard]] bool add_truth(const GroundTruth& truth,
                               const PredictionInput& input,
                               const model::Signature& signature);
  void add_warnings(const Diagnostics& warnings);
  void add_subjects(const std::string& column, const table::Table& table);
  void add_unknown_classes();

  EvaluationOptions options_;
  Comparison result_;
  std::size_t data_rows_ = 0;
  std::string trained_weight_;                    // The weight column of any model.
  std::map<std::uint32_t, std::string> unknown_;  // By row: the labels that a model lacks.
};

}  // namespace gradmill::pipeline
