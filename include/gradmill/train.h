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
#include "gradmill/diagnostic.h"
#include "gradmill/model.h"
#include "gradmill/options.h"
#include "gradmill/progress.h"

namespace gradmill {

/// The progress of training, with the latest metrics. A fit trains one model; fits run in parallel.
struct TrainProgress : JobProgress {
  std::uint32_t fit = 0;        ///< The zero-based index of the fit that has advanced last.
  std::uint32_t fits = 0;       ///< An upper bound on the number of fits.
  std::uint32_t epoch = 0;      ///< The fit's latest validated epoch, or 0 before the first.
  double training_loss = 0;     ///< In that epoch.
  double validation_error = 0;  ///< After that epoch: the misclassification rate or the RMSE.
};

struct TrainOptions {
  /// The options of `gradmill train`, such as {{"label", "price"}, {"learning_rate", "0.01"}}; see
  /// list_training_options(). Anything omitted is chosen from the data.
  OptionValues values{};
  std::vector<double> sample_weights{};  ///< One per row, instead of a "sample_weight" column.
  std::optional<Dataset> validation{};   ///< By default, the training data is split.
  std::vector<InputItem> validation_images{};  ///< Likewise, for train_images().

  /// Called on worker threads as the job advances. Calls never overlap. If it throws, it is not
  /// called again, and training continues; to end training, use RunOptions::stop.
  std::function<void(const TrainProgress&)> on_progress{};
};

struct TrainResult {
  Model model;
  std::vector<Diagnostic> notes;     ///< The choices that were made automatically.
  std::vector<Diagnostic> warnings;  ///< Likely problems with the data or the model.
  bool interrupted = false;          ///< Whether a stop request cut training short.
  /// The "training_loss", "training_accuracy", "validation_loss" and "validation_accuracy" of each
  /// epoch. Empty unless a whole image network was trained.
  std::map<std::string, std::vector<double>> history{};
  Leaderboard leaderboard{};  ///< Model::leaderboard() with the time of each candidate.
};

/// Trains a model in this process. The weights are bit-identical to those from `gradmill train`,
/// locally or on a cluster. Move `data` in to avoid a copy. Thread-safe.
///
/// After a stop request, it returns the model trained so far, or throws Error(kCancelled) if there
/// is none. Throws Error(kInvalidInput) for bad data or options, and Error(kFailed) on divergence.
[[nodiscard]] TrainResult train(Dataset data,
                                const TrainOptions& options = {},
                                const RunOptions& run = {});

/// Like train(), for the table at `path`, which may exceed the memory: a file, a directory, or an
/// `s3://` or `https://` URL. `validation` is another such path, or empty. `options` must not have
/// sample weights or validation data.
[[nodiscard]] TrainResult train_on_files(const std::string& path,
                                         const std::string& validation = "",
                                         const TrainOptions& options = {},
                                         const RunOptions& run = {});

/// Like train(), but trains a classifier on the embeddings of labelled images, which are cached on
/// disk. The model includes the backbone. Unreadable images are skipped with a warning. Options
/// that refer to a table's columns or rows must be empty. With the option {"fine_tune", "true"} or
/// {"architecture", "cnn"}, it trains a whole network instead.
[[nodiscard]] TrainResult train_images(std::span<const InputItem> images,
                                       const TrainOptions& options = {},
                                       const RunOptions& run = {});

}  // namespace gradmill
