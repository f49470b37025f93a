// Rows on their way to a model, and what it says of them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/blob.h"
#include "ml/predictor.h"

namespace gradmill {

/// How a feature travels.
enum class ElementType { kByte, kFloat };

/// Raw features of rows, row by row, that somebody else owns.
struct RawRows {
  ElementType elements = ElementType::kByte;
  std::uint32_t rows = 0;      ///< >= 1.
  std::uint32_t features = 0;  ///< >= 1.
  std::string_view values;     ///< Bytes, or floats in little endian, aligned as such.
};

/// Throws Error(kInvalidInput) unless the values are as many as there should be, finite, and no
/// more than one call takes; one that is not finite is named by its row, from 1.
void check_rows(const RawRows& rows);
/// The rows as the kernels take them.
[[nodiscard]] ml::RowsView view_of(const RawRows& rows);

/// How the predictions of rows lie in bytes, in little endian: the classes of all rows, 16 bits
/// each, if they have any, then the values of all rows: probabilities as floats, or amounts as
/// doubles. Calls carry the two parts beside each other; results of tasks and stored ranges are one
/// string.
struct PredictionLayout {
  /// That each row has; 0: it has a class, and the probability of that as its value.
  std::uint32_t amounts = 0;
  /// Values of a row that has a class: the probability of each class; 0: of its own alone.
  std::uint32_t probabilities = 0;

  [[nodiscard]] constexpr std::uint64_t class_bytes() const {
    return amounts == 0 ? sizeof(std::uint16_t) : 0;
  }
  [[nodiscard]] constexpr std::uint64_t value_bytes() const {
    return output_bytes() == 0 ? sizeof(float) : output_bytes();
  }
  /// Of the values of a row, if these are all outputs of the model; else 0.
  [[nodiscard]] constexpr std::uint64_t output_bytes() const {
    return amounts * sizeof(double) + probabilities * sizeof(float);
  }
  [[nodiscard]] constexpr std::uint64_t row_bytes() const { return class_bytes() + value_bytes(); }

  friend bool operator==(const PredictionLayout&, const PredictionLayout&) = default;
};

[[nodiscard]] PredictionLayout layout_of(const ml::Network& network);

/// What a model says of one row.
struct RowPrediction {
  std::uint16_t index = 0;             ///< Of the class, from 0.
  float probability = 0;               ///< Of this class, from 0 to 1.
  std::vector<double> amounts;         ///< Instead, if the model tells these.
  std::vector<float> probabilities{};  ///< Of all classes, if the layout has them.
};

/// What a model says of rows, in their order; somebody else owns the bytes. A row whose features
/// are too large for the model's arithmetic has no prediction: its values are the NaN of
/// ml::Predictor, and its class means nothing.
struct PredictionsView {
  std::string_view classes;
  std::string_view values;
  PredictionLayout layout{};

  /// Of row `row`; nothing if it has none.
  [[nodiscard]] std::optional<RowPrediction> at(std::size_t row) const;
  /// Whether it has none because of mark_incomplete().
  [[nodiscard]] bool is_incomplete(std::size_t row) const;
  /// Of `rows` rows from `first` on.
  [[nodiscard]] PredictionsView part(std::size_t first, std::size_t rows) const;
};

/// What a model says of rows, as in PredictionsView, with its bytes.
struct Predictions {
  std::string classes;
  std::string values;
  std::int64_t compute_ns = 0;  ///< In the kernel.
  bool model_kept = true;       ///< Of a node: whether it has the model for later calls, too.

  [[nodiscard]] PredictionsView view(const PredictionLayout& layout) const {
    return {classes, values, layout};
  }
};
/// What `predictor` says of rows that suit it.
[[nodiscard]] Predictions predict(ml::Predictor& predictor,
                                  const RawRows& rows,
                                  const PredictionLayout& layout);

/// Takes the prediction of a row away that lacks a feature: what stood in for that says nothing.
void mark_incomplete(Predictions& predictions, const PredictionLayout& layout, std::size_t row);

[[nodiscard]] Predictions copy_of(const PredictionsView& predictions);

/// Predictions as one string, and back.
[[nodiscard]] std::string packed(const Predictions& predictions);
[[nodiscard]] PredictionsView unpacked(std::string_view bytes, const PredictionLayout& layout);

/// Most bytes of rows, and most of their predictions, in one call: what a message has room for
/// besides names and numbers.
inline constexpr std::uint64_t kCallBytesMax = (std::uint64_t{8} << 20U) - 4096;
/// Bytes of the larger one of two messages: that with these rows, and that with their predictions.
[[nodiscard]] constexpr std::uint64_t call_bytes(const RawRows& rows,
                                                 const PredictionLayout& layout) {
  const std::uint64_t of_answer = rows.rows * layout.row_bytes();
  return of_answer > rows.values.size() ? of_answer : rows.values.size();
}

/// Throws Error(kInvalidInput) unless the rows fit in a call, and their predictions in its answer.
void check_call(const RawRows& rows, const PredictionLayout& layout);

/// Predictions of a prediction job, in the order of its rows.
struct JobPredictions {
  std::uint64_t first_row = 0;  ///< From 0.
  std::uint32_t rows = 0;       ///< 0: the job has ended, or none of these are known in time.
  Predictions predictions;
  bool ended = false;             ///< The job has, and none follow these.
  std::int64_t submitted_ms = 0;  ///< As in JobStatus: another job may have the same id later.
};

/// Most rows whose predictions one call asks for.
inline constexpr std::uint32_t kPredictionRowsMax = 65'536;

/// A version of a model, as far as predictions go.
struct ServedModel {
  std::string model;
  std::uint32_t version = 0;
  BlobRef file;                     ///< The whole model file.
  std::uint32_t features = 0;       ///< Of a row.
  std::vector<std::string> labels;  ///< The original one of each class.
  PredictionLayout layout{};        ///< Of what it says of rows.
  bool has_encoder = false;         ///< Features are what the encoder in its file makes of a table.
  bool is_stand_in = false;         ///< It was asked for by a name that has no champion.
};

/// Throws Error(kInvalidInput) unless there is a prediction of the model, or the mark of none, for
/// each of `rows` rows.
void check_predictions(const PredictionsView& predictions,
                       std::uint32_t rows,
                       const ServedModel& model);

/// How many rows, >= 1, a node is asked about at a time: few enough that their predictions fit in a
/// call, and that of a large model a slow node answers within some seconds.
[[nodiscard]] std::uint32_t rows_at_once(const ServedModel& model);
/// How many rows of floats whoever has many asks for in one call: few enough bytes that a crowd on
/// a slow network all get their answers in time.
[[nodiscard]] std::uint32_t rows_of_part(const ServedModel& model);

/// Throws Error(kInvalidInput) unless features and labels are within the caps of models.
void check_served_model(const ServedModel& model);
/// Throws Error(kInvalidInput) if a label is longer than people read, or all together than messages
/// have room for beside the thousands of shards of a job.
void check_length_of(const std::vector<std::string>& labels);

/// Predictions, and whose they are.
struct ModelPredictions {
  std::string model;
  std::uint32_t version = 0;
  Predictions rows;
  std::int64_t queue_ns = 0;  ///< Waited for a node, perhaps together with other requests.
  Digest file{};              ///< Of the model file: another model may have the same name later.
};

}  // namespace gradmill
