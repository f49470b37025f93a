// Trained models: prediction, evaluation and serialisation.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "gradmill/dataset.h"
#include "gradmill/diagnostic.h"
#include "gradmill/explanation.h"
#include "gradmill/items.h"
#include "gradmill/leaderboard.h"

namespace gradmill {

/// Options that do not affect the values in a completed result.
struct RunOptions {
  int threads = 0;         ///< From 1 to 1024, or 0 for all usable cores.
  std::stop_token stop{};  ///< Interrupts the operation from another thread.
};

/// The predictions for a batch, in row order.
struct PredictionResult {
  std::size_t rows = 0;
  std::size_t outputs = 0;  ///< The number of classes, regression targets or embedding dimensions.
  /// Class probabilities, predicted values or embeddings, row-major [rows, outputs]. NaN in rows
  /// with an error. A multi-label classifier has the probability of each positive class.
  std::vector<double> values;
  /// Each row's index into Model::labels(), or -1 if it has an error. Empty without labels.
  std::vector<std::int32_t> classes;
  std::map<std::size_t, std::string> errors;  ///< Why a row has no prediction, by row index.
  std::vector<Diagnostic> warnings;           ///< Such as categories that were unseen in training.
  /// The relative size of each value's error, for Model::intervals(). Empty unless the model has
  /// learned that some rows are harder than others.
  std::vector<float> scales{};

  /// Overrides the model's decision: `classes` becomes `label` where that class has a probability
  /// of at least `threshold`, and the most probable other class elsewhere. Throws
  /// Error(kInvalidInput) unless there are probabilities for `label` and the threshold is in [0,
  /// 1].
  void apply_threshold(std::size_t label, double threshold);
};

/// The bounds of prediction intervals, each with the layout of PredictionResult::values.
struct IntervalResult {
  std::vector<double> lower;
  std::vector<double> upper;
};

/// A classifier or regressor, including its preprocessing. It reads and writes the files of the
/// `gradmill` command and gives bit-identical predictions.
///
/// Immutable, thread-safe and cheap to copy. Methods throw Error(kInvalidInput) for an unusable
/// file or table, and Error(kCancelled) if they are stopped. A pretrained network runs in worker
/// processes, one per thread, which need the Python package gradmill[pretrained].
class Model {
 public:
  /// Loads a .safetensors file.
  [[nodiscard]] static Model load(const std::string& path);
  /// Imports a network from a short name such as resnet18, hf:OWNER/NAME[@REVISION], a directory
  /// or an .onnx file. Downloads are cached, so only the first call contacts the hub.
  [[nodiscard]] static Model import_pretrained(const std::string& source,
                                               const std::stop_token& stop = {});
  /// Saves the model atomically. The extension selects .onnx or, by default, safetensors.
  void save(const std::string& path) const;

  /// Loads the contents of a safetensors file.
  [[nodiscard]] static Model from_bytes(std::string_view bytes);
  /// Returns the contents of a safetensors file.
  [[nodiscard]] std::string to_bytes() const;

  [[nodiscard]] ModelInput input() const;
  /// Returns the source of the model's pretrained network, or an empty string if it has none.
  [[nodiscard]] std::string backbone() const;
  /// Returns false for a pretrained network as it was imported, which has no columns or metrics.
  [[nodiscard]] bool has_trained_weights() const;
  /// Returns the class labels by class index; empty unless the model classifies a single target.
  [[nodiscard]] const std::vector<std::string>& labels() const;
  /// Returns the index of the class that "f1", "average_precision" and threshold() refer to, if
  /// there are two labels().
  [[nodiscard]] std::optional<std::size_t> positive_class() const;
  /// Returns the probability above which the positive_class() is predicted, if there is such a
  /// class.
  [[nodiscard]] std::optional<double> threshold() const;
  /// Returns the negative and positive class of each target; empty unless the model is multi-label.
  [[nodiscard]] const std::vector<std::array<std::string, 2>>& target_labels() const;
  /// Returns the names of the training table's columns in order, without the targets.
  [[nodiscard]] std::vector<std::string> input_names() const;
  /// Returns the input_names() that predictions depend on, sorted by name.
  [[nodiscard]] std::vector<std::string> used_input_names() const;
  /// Returns the used_input_names() for which the model has learnt what a missing value means.
  [[nodiscard]] std::vector<std::string> optional_input_names() const;
  /// Returns the name of the only used column if it is free text and the model has no backbone, or
  /// else an empty string.
  [[nodiscard]] std::string sole_text_column() const;
  /// Returns whether the training table had column names. If not, names are one-based positions.
  [[nodiscard]] bool has_column_names() const;
  /// Returns whether no used column holds dates or free text. A matrix then means the same as a
  /// Dataset of its numbers.
  [[nodiscard]] bool takes_plain_numbers() const;
  /// Returns the names of the predicted columns.
  [[nodiscard]] const std::vector<std::string>& target_names() const;
  /// Returns the validation metrics from training by name, such as "accuracy" or "rmse".
  [[nodiscard]] std::map<std::string, double> metrics() const;
  /// Returns the candidates that training compared, without their times; see TrainResult.
  [[nodiscard]] Leaderboard leaderboard() const;
  /// Returns the JSON of the struct TrainingSummary in thrift/web.thrift; see report_html().
  [[nodiscard]] std::string training_summary() const;
  /// Returns the combinations of columns whose target statistics the model uses, such as
  /// "origin × destination × departure (hour)".
  [[nodiscard]] std::vector<std::string> crosses() const;
  /// Returns the numbers that it computes from two columns, such as "instalment / amount".
  [[nodiscard]] std::vector<std::string> derived_columns() const;
  /// Returns the permutation importance that training measured on a sample of rows, for each of
  /// input_names(). Returns nothing for a model with a backbone, or with more than 200 features.
  [[nodiscard]] std::vector<double> importances() const;
  /// Returns the warnings about the training data, such as suspected target leakage.
  [[nodiscard]] std::vector<Diagnostic> warnings() const;
  /// Returns the SHA-256 of the trained weights, in hexadecimal.
  [[nodiscard]] std::string parameters_sha256() const;

  /// Reads a table like Dataset::read(), but uses the training columns to recognise its header.
  /// This is reliable even for a single row.
  [[nodiscard]] Dataset read(const std::string& path,
                             const std::string& sheet = "",
                             const std::stop_token& stop = {}) const;

  /// Predicts every row. Unusable rows get an error each; if no row is usable, it throws. Move
  /// `data` in to avoid a copy.
  [[nodiscard]] PredictionResult predict(Dataset data, const RunOptions& options = {}) const;
  /// Like predict(), but leaves the `values` of a model with labels() empty, so that memory does
  /// not grow with rows times classes.
  [[nodiscard]] PredictionResult predict_classes(Dataset data,
                                                 const RunOptions& options = {}) const;
  /// Predicts a matrix with the columns of input_names(). This is faster than building a Dataset,
  /// but does not test for drift, and throws for any unusable value.
  [[nodiscard]] PredictionResult predict(const MatrixView& matrix,
                                         const RunOptions& options = {}) const;

  /// Returns conformal prediction intervals around this model's `predictions`. For rows like the
  /// training rows, an interval contains the true value with a probability of about `coverage`,
  /// which is in (0, 0.99]. Throws for a classifier, and if too few rows were held out in training.
  [[nodiscard]] IntervalResult intervals(const PredictionResult& predictions,
                                         double coverage) const;

  /// Predicts images or texts, according to input(). Each unreadable item gets an error.
  [[nodiscard]] PredictionResult predict_items(std::span<const InputItem> items,
                                               const RunOptions& options = {}) const;
  /// Like predict_items(), but returns the embeddings of the pretrained network.
  [[nodiscard]] PredictionResult embed(std::span<const InputItem> items,
                                       const RunOptions& options = {}) const;

  /// Computes metrics on the labelled rows of a table that includes the target columns. Throws if
  /// a row is unusable; gradmill::evaluate() reports such rows and measures the others.
  [[nodiscard]] std::map<std::string, double> evaluate(Dataset data,
                                                       const RunOptions& options = {}) const;

  /// Ranks the columns by how much a metric worsens when each is shuffled. `data` includes the
  /// target columns, and should not have been used for training.
  [[nodiscard]] ImportanceResult permutation_importance(Dataset data,
                                                        const ImportanceOptions& importance = {},
                                                        const RunOptions& options = {}) const;
  /// Like the other overload, with the columns of target_names() in a table of their own.
  [[nodiscard]] ImportanceResult permutation_importance(Dataset features,
                                                        Dataset targets,
                                                        const ImportanceOptions& importance,
                                                        const RunOptions& options) const;
  /// Divides among the columns the difference between the prediction for the zero-based `row` and
  /// the mean prediction for a sample of `data`.
  [[nodiscard]] ShapleyResult shapley_values(Dataset data,
                                             std::size_t row,
                                             const ShapleyOptions& shapley = {},
                                             const RunOptions& options = {}) const;
  /// Returns the mean prediction for a sample of `data` if `column` is set to each of several of
  /// its values. The column must be numeric, a date or categorical.
  [[nodiscard]] DependenceResult partial_dependence(Dataset data,
                                                    const std::string& column,
                                                    const DependenceOptions& dependence = {},
                                                    const RunOptions& options = {}) const;

 private:
  friend struct pipeline::ApiAccess;
  struct Impl;

  explicit Model(std::shared_ptr<const Impl> impl);

  std::shared_ptr<const Impl> impl_;
};

}  // namespace gradmill
