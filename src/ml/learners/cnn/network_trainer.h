// What the fit of a convolutional network needs from a deep learning library.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/fields.h"

namespace gradmill::ml {

/// Labelled images, or their features.
struct Examples {
  std::string values{};  ///< Bytes [rows, side, side, 3], or floats [rows, features].
  std::vector<std::uint16_t> labels{};
  std::vector<float> weights{};

  void append(const Examples& more) {
    values += more.values;
    labels.insert(labels.end(), more.labels.begin(), more.labels.end());
    weights.insert(weights.end(), more.weights.begin(), more.weights.end());
  }
};

/// Sums over training images.
struct TrainingTotals {
  double loss = 0;
  double errors = 0;
  double images = 0;

  void add(const TrainingTotals& more) {
    loss += more.loss;
    errors += more.errors;
    images += more.images;
  }
};

auto as_tuple(MaybeConst<Examples> auto& rows) {
  return std::tie(rows.values, rows.labels, rows.weights);
}

/// The network of a CnnConfig, which is a body and a linear head, with its optimiser. On one CPU
/// type and runtime, the results depend only on the calls since load_weights(), which must be the
/// first. Arrays are little-endian floats of the documented shape, but need not be finite.
///
/// The methods throw Error(kCancelled) after a stop request, or Error(kFailed). Not thread-safe.
class NetworkTrainer {
 public:
  virtual ~NetworkTrainer() = default;

  /// Loads weights(), the weights of a pretrained body or, if `file` is empty, seeded weights.
  /// Resets the optimiser.
  virtual void load_weights(std::string_view file) = 0;
  virtual void load_optimizer_state(std::string_view file) = 0;
  /// Returns the parameters and batch-normalisation statistics: a safetensors file of floats whose
  /// header never changes.
  [[nodiscard]] virtual std::string weights() = 0;
  [[nodiscard]] virtual std::string optimizer_state() = 0;

  [[nodiscard]] virtual std::string features(const Examples& images) = 0;  ///< [rows, features]
  [[nodiscard]] virtual std::string logits(const Examples& images) = 0;    ///< [rows, classes]

  /// Moves the batch-normalisation statistics to those of `images`, without changing any output.
  virtual void adapt_statistics(const Examples& images) = 0;
  /// Replaces the head by a logistic regression.
  virtual void fit_head(const Examples& features) = 0;
  /// Updates all weights on at least two images. `seed` determines their augmentation.
  [[nodiscard]] virtual TrainingTotals step(const Examples& images,
                                            double learning_rate,
                                            std::uint32_t seed) = 0;

  /// Returns the head's weights [classes, features], followed by its biases.
  [[nodiscard]] virtual std::string head() = 0;
  /// Returns a model file that has the body as its backbone.
  [[nodiscard]] virtual std::string backbone() = 0;
};

}  // namespace gradmill::ml
