// In-process training.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "gradmill/dataset.h"
#include "gradmill/model.h"

namespace gradmill {

/// The progress of training. A fit trains one network; fits run in parallel.
struct TrainProgress {
  double fraction = 0;          ///< The completed share of all work, from 0 to 1.
  std::uint32_t fit = 0;        ///< The zero-based index of the fit that has advanced.
  std::uint32_t fits = 0;       ///< An upper bound on the number of fits.
  std::uint32_t epoch = 0;      ///< The fit's latest validated epoch, or 0 before the first.
  double training_loss = 0;     ///< In that epoch.
  double validation_error = 0;  ///< After that epoch: the misclassification rate or the RMSE.
};

/// The options of `gradmill train`. Anything left empty is chosen from the data. Columns are
/// identified by name or by one-based position.
struct TrainOptions {
  /// The target column, or several separated by commas: numbers for regression, or two-valued
  /// columns for multi-label classification. The default is a column named label, class, target or
  /// y, or otherwise the last column.
  std::string label{};
  std::string task{};                             ///< "classification" or "regression".
  std::vector<std::string> ignore{};              ///< Columns to exclude.
  std::vector<std::string> categorical{};         ///< Columns to treat as categories.
  std::vector<std::string> numeric{};             ///< Columns to treat as numbers.
  std::vector<std::string> text{};                ///< Further columns to treat as free text.
  std::string weight{};                           ///< The column of sample weights.
  std::vector<double> sample_weights{};           ///< One per row, instead of a `weight` column.
  bool balanced = false;                          ///< Gives every class the same total weight.
  std::map<std::string, double> class_weights{};  ///< Positive, by label. Excludes `balanced`.

  /// The frozen pretrained network that embeds the images, or the table's text columns: a model
  /// file, a source for Model::import_pretrained() or, on a cluster, a model reference. The default
  /// is DINOv2-small for images and none for tables.
  std::string backbone{};

  std::optional<Dataset> validation{};         ///< By default, the training data is split.
  std::vector<InputItem> validation_images{};  ///< Likewise, for train_images().
  std::string metric{};                        ///< The metric for model selection, such as "auc".
  /// The column that identifies subjects, whose rows stay in one fold. It is not a feature.
  std::string group{};
  /// The column of dates or numbers whose latest rows are used for validation. Excludes `group`.
  std::string time{};

  std::string preset = "auto";          ///< "auto", "fast" or "accurate".
  std::vector<std::uint32_t> hidden{};  ///< The width of each hidden layer.
  std::string activation{};             ///< "relu", "tanh" or "sigmoid".
  /// Numeric options by their command-line name with underscores, such as "learning_rate",
  /// "epochs", "batch_size", "dropout", "members" or "search".
  std::map<std::string, double> hyperparameters{};
  std::uint32_t seed = 1;

  /// Called on worker threads as fits advance. Calls never overlap. It must not throw; to end
  /// training, use RunOptions::stop.
  std::function<void(const TrainProgress&)> on_progress{};
};

struct TrainResult {
  Model model;
  std::vector<std::string> notes;     ///< The choices that were made automatically.
  std::vector<std::string> warnings;  ///< Likely problems with the data or the model.
  bool interrupted = false;           ///< Whether a stop request cut training short.
};

/// Trains a model in this process. The weights are bit-identical to those from `gradmill train`,
/// locally or on a cluster. Move `data` in to avoid a copy. Thread-safe.
///
/// After a stop request, it returns the model trained so far, or throws Error(kCancelled) if there
/// is none. Throws Error(kInvalidInput) for bad data or options, and Error(kFailed) on divergence.
[[nodiscard]] TrainResult train(Dataset data,
                                const TrainOptions& options = {},
                                const RunOptions& run = {});

/// Like train(), but trains a classifier on the embeddings of labelled images, which are cached on
/// disk. The model includes the backbone. Unreadable images are skipped with a warning. Options
/// that refer to a table's columns or rows must be empty.
[[nodiscard]] TrainResult train_images(std::span<const InputItem> images,
                                       const TrainOptions& options = {},
                                       const RunOptions& run = {});

}  // namespace gradmill
