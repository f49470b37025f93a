// The encoded inputs and the outputs of a model, as they travel between processes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/blob.h"
#include "ml/inference/member.h"
#include "protocol/backbone_info.h"

namespace gradmill {

/// The storage type of a feature. A kItem row is one variable-length record (protocol/items.h).
enum class ElementType { kByte, kFloat, kItem };

/// Why a row has no prediction.
enum class RowError : std::uint8_t {
  kOverflow,     ///< The output is not finite.
  kIncomplete,   ///< A required value is missing.
  kUnreadable,   ///< The item is empty, corrupt, truncated or in an unsupported format.
  kTooLarge,     ///< The item has too many bytes or pixels.
  kCrashed,      ///< The worker process died twice on this item.
  kTimedOut,     ///< The worker process exceeded its time limit twice on this item.
  kPixelRange,   ///< The image's values cannot be mapped to 8 bits.
  kOutOfMemory,  ///< The machine has too little memory for this item.
};
inline constexpr std::uint32_t kRowErrorCount =
    static_cast<std::uint32_t>(RowError::kOutOfMemory) + 1;

/// How an item was changed to fit a pretrained network.
enum class RowWarning : std::uint8_t {
  kNone,
  kTruncated,  ///< The text exceeds the token limit.
  kRescaled,   ///< The range of a deep image was inferred from its values.
};
inline constexpr std::uint32_t kRowWarningCount =
    static_cast<std::uint32_t>(RowWarning::kRescaled) + 1;

/// Returns a short explanation for users.
[[nodiscard]] std::string_view row_error_text(RowError error);

/// A non-owning view of encoded features, row-major [rows, features].
struct RawRows {
  ElementType elements = ElementType::kByte;
  std::uint32_t rows = 0;      ///< >= 1.
  std::uint32_t features = 0;  ///< >= 1.
  std::string_view values;     ///< Bytes, or aligned little-endian floats.
};

/// Throws Error(kInvalidInput) unless the values match the shape, are finite, and fit in one call.
void check_rows(const RawRows& rows);
/// Returns the view that the kernels use.
[[nodiscard]] ml::RowsView view_of(const RawRows& rows);

/// The little-endian binary layout of predictions. A classifier has a 16-bit class index and float
/// probabilities per row; a regressor has doubles. Classes and values are separate arrays.
struct PredictionLayout {
  /// The number of regression targets, or 0 for a classifier.
  std::uint32_t target_count = 0;
  /// The number of class probabilities, or 0 if only the predicted class has one.
  std::uint32_t probabilities = 0;
  /// If positive, a row is an embedding of this many floats, and the other counts are 0.
  std::uint32_t embedding = 0;
  /// Whether a row's values end with its RowWarning as a float, as for models with a backbone.
  bool has_warnings = false;
  /// Whether the targets are followed by a float for each; see RowPrediction::scales.
  bool has_scales = false;

  /// Returns the number of probabilities, targets or embedding dimensions.
  [[nodiscard]] constexpr std::uint32_t outputs() const {
    return target_count + probabilities + embedding;
  }
  [[nodiscard]] constexpr std::uint64_t class_bytes() const {
    return target_count == 0 && embedding == 0 ? sizeof(std::uint16_t) : 0;
  }
  [[nodiscard]] constexpr std::uint64_t value_bytes() const {
    return (output_bytes() == 0 ? sizeof(float) : output_bytes()) +
           (has_warnings ? sizeof(float) : 0);
  }
  /// Returns the size of a row's outputs, or 0 if only the top probability is included.
  [[nodiscard]] constexpr std::uint64_t output_bytes() const {
    return target_count * (sizeof(double) + (has_scales ? sizeof(float) : 0)) +
           probabilities * sizeof(float) + embedding * sizeof(float);
  }
  [[nodiscard]] constexpr std::uint64_t row_bytes() const { return class_bytes() + value_bytes(); }

  friend bool operator==(const PredictionLayout&, const PredictionLayout&) = default;
};

/// Returns the layout of embeddings that have `width` dimensions.
[[nodiscard]] constexpr PredictionLayout embedding_layout(std::uint32_t width) {
  return {.embedding = width, .has_warnings = true};
}

/// Returns the layout in which nodes serve a model with `members` members. A single classifier of
/// plain features, without an encoder or a backbone, returns only its top class, which is faster.
[[nodiscard]] PredictionLayout served_layout(const ml::Problem& problem,
                                             std::size_t members,
                                             bool encodes_inputs);

/// The prediction for one row.
struct RowPrediction {
  std::uint16_t index = 0;             ///< The zero-based class index.
  float probability = 0;               ///< The probability of that class.
  std::vector<double> values;          ///< The regression targets or the embedding.
  std::vector<float> probabilities{};  ///< Of all classes, if the layout has them.
  /// The factor on the width of each target's prediction interval, or empty if all are 1.
  std::vector<float> scales{};
};

/// A non-owning view of predictions in row order. A row with an error has NaN values, whose payload
/// identifies the RowError.
struct PredictionsView {
  std::string_view classes;
  std::string_view values;
  PredictionLayout layout{};

  [[nodiscard]] std::size_t rows() const { return values.size() / layout.value_bytes(); }
  /// Returns a row's prediction, or nullopt if the row has an error.
  [[nodiscard]] std::optional<RowPrediction> at(std::size_t row) const;
  /// Returns a row's error, or nullopt if it has a prediction.
  [[nodiscard]] std::optional<RowError> error_at(std::size_t row) const;
  /// Returns `rows` consecutive rows, starting at `first`.
  [[nodiscard]] PredictionsView part(std::size_t first, std::size_t rows) const;
};

/// Predictions that own their bytes; see PredictionsView.
struct Predictions {
  std::string classes;
  std::string values;
  std::int64_t compute_ns = 0;  ///< The time spent in the kernel.

  [[nodiscard]] PredictionsView view(const PredictionLayout& layout) const {
    return {classes, values, layout};
  }
};

/// Replaces the prediction of a row that lacks a required value with an error.
void mark_incomplete(Predictions& predictions, const PredictionLayout& layout, std::size_t row);
/// Replaces the prediction of a row with `error`.
void mark_error(Predictions& predictions,
                const PredictionLayout& layout,
                std::size_t row,
                RowError error);

[[nodiscard]] Predictions copy_of(const PredictionsView& predictions);

/// Converts predictions to and from one string, with the classes before the values.
[[nodiscard]] std::string packed(const Predictions& predictions);
[[nodiscard]] PredictionsView unpacked(std::string_view bytes, const PredictionLayout& layout);

/// The maximum size of the rows in a request, and of the predictions in a response.
inline constexpr std::uint64_t kCallBytesMax = (std::uint64_t{8} << 20U) - 4096;
/// Returns the size of the rows or of their predictions, whichever is larger.
[[nodiscard]] constexpr std::uint64_t call_bytes(const RawRows& rows,
                                                 const PredictionLayout& layout) {
  const std::uint64_t response_size = rows.rows * layout.row_bytes();
  return response_size > rows.values.size() ? response_size : rows.values.size();
}

/// Throws Error(kInvalidInput) if the rows or their predictions exceed kCallBytesMax. A single
/// item may have up to kItemBytesMax.
void check_call(const RawRows& rows, const PredictionLayout& layout);

/// A range of a batch prediction job's output.
struct JobPredictions {
  std::uint64_t first_row = 0;  ///< Zero-based.
  std::uint32_t rows = 0;       ///< 0 if no further rows are available.
  Predictions predictions;
  bool ended = false;                ///< Whether the job has ended and no rows follow.
  std::int64_t submitted_ms = 0;     ///< Distinguishes jobs that reuse an id.
  std::vector<std::string> names{};  ///< One per row for images and texts; otherwise empty.
};

/// The maximum number of a job's predictions per response.
inline constexpr std::uint32_t kPredictionRowsMax = 65'536;

/// The metadata of a model version that serving needs.
struct ServedModel {
  std::string model;
  std::uint32_t version = 0;
  BlobRef file;                     ///< The whole model file.
  std::uint32_t features = 0;       ///< The width of an encoded row.
  std::vector<std::string> labels;  ///< By class index; empty for regression.
  PredictionLayout layout{};
  bool has_encoder = false;  ///< Whether the file has a feature encoder.
  /// If set, rows are items and `features` is 1.
  std::optional<BackboneInfo> backbone{};
  std::uint32_t positive_class = 1;  ///< See ml::Decision.
  /// On the coordinator, expires when the version is deleted. It owns the version's cache entries.
  std::weak_ptr<const void> registration{};

  /// Returns the label of the positive class, or "" unless there are two classes.
  [[nodiscard]] std::string positive_label() const {
    return labels.size() == 2 ? labels.at(positive_class) : "";
  }
};

/// Describes `model` as a function from images or texts to the embeddings of its backbone. Throws
/// Error(kInvalidInput) if it has no embeddings.
[[nodiscard]] ServedModel as_embedder(ServedModel model);

/// Throws Error(kInvalidInput) unless each of `rows` rows has a valid prediction or an error.
void check_predictions(const PredictionsView& predictions,
                       std::uint32_t rows,
                       const ServedModel& model);

/// Returns the maximum rows per call to a node, at least 1. Their predictions fit in a response,
/// and a slow node computes them within seconds.
[[nodiscard]] std::uint32_t rows_at_once(const ServedModel& model);
/// Returns the chunk size for predicting a large table. It is at most rows_at_once(), and small
/// enough for concurrent requests on a slow network.
[[nodiscard]] std::uint32_t rows_of_part(const ServedModel& model);

/// Throws Error(kInvalidInput) if the model's dimensions are inconsistent or too large.
void check_served_model(const ServedModel& model);
/// Throws Error(kInvalidInput) if one label, or all labels together, exceed the size limit.
void check_length_of(const std::vector<std::string>& labels);

/// Predictions and the model version that made them.
struct ModelPredictions {
  std::string model;
  std::uint32_t version = 0;
  Predictions rows;
  std::int64_t queue_ns = 0;  ///< The time spent waiting for a node.
  Digest file{};              ///< Distinguishes models that reuse a name.
};

}  // namespace gradmill
