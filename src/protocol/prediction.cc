#include "protocol/prediction.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstring>
#include <stdexcept>

#include <fmt/core.h>

#include "base/error.h"
#include "ml/topology.h"
#include "protocol/items.h"

namespace gradmill {
namespace {

constexpr std::uint32_t kInfinityBits = 0x7F800000;
constexpr std::uint32_t kOneBits = 0x3F800000;
// A RowError is added to this NaN, which arithmetic never produces. Repeated twice, it is also a
// NaN as a double.
constexpr std::uint32_t kRowErrorBits = 0x7FF80000;
constexpr std::size_t kLabelBytesMax = 1000;
constexpr std::size_t kLabelsBytesMax = std::size_t{3} << 20U;

/// Returns whether a probability marks an error. The sign of a computed NaN depends on the CPU.
constexpr bool is_error_mark(std::uint32_t bits) {
  constexpr std::uint32_t kSign = 0x80000000;
  constexpr std::uint32_t kQuietNan = 0x7FC00000;
  return (bits & ~kSign) == kQuietNan || bits - kRowErrorBits < kRowErrorCount;
}

template <class T>
T load_element(const char* bytes, std::size_t index) {
  T element{};
  std::memcpy(&element, bytes + index * sizeof element, sizeof element);
  return element;
}

template <class T>
T element_at(std::string_view bytes, std::size_t index) {
  if (index >= bytes.size() / sizeof(T)) {
    throw std::out_of_range("prediction index out of range");
  }
  return load_element<T>(bytes.data(), index);
}

/// Returns whether all floats are finite, in a loop that can be vectorised.
bool is_finite(const char* floats, std::size_t count) {
  std::uint32_t bad = 0;
  for (std::size_t k = 0; k < count; ++k) {
    bad |= (load_element<std::uint32_t>(floats, k) & kInfinityBits) == kInfinityBits ? 1U : 0U;
  }
  return bad == 0;
}

}  // namespace

std::string_view row_error_text(RowError error) {
  static constexpr std::array<std::string_view, kRowErrorCount> kTexts = {
      "the values of the row are too large for the model",
      "the row has a missing or invalid numeric value",
      "the item is unreadable: empty, corrupt, truncated or in an unsupported format (HEIC needs "
      "the pillow-heif package)",
      "the item is too large: the limits are 64 MiB and 100 megapixels, or 400 for JPEG",
      "the worker process crashed twice on this item",
      "the worker process timed out on this item; GRADMILL_ITEM_TIMEOUT sets the limit",
      "the pixel values are not finite, or too dark for 16-bit colour; convert the image to 8 "
      "bits",
      "the worker process ran out of memory; give the machine more memory, or use fewer slots or "
      "threads"};
  return kTexts.at(static_cast<std::size_t>(error));
}

void check_call(const RawRows& rows, const PredictionLayout& layout) {
  if (rows.elements == ElementType::kItem && rows.rows == 1 &&
      rows.values.size() <= kItemRecordBytesMax) {
    return;
  }
  if (const std::uint64_t bytes = call_bytes(rows, layout); bytes > kCallBytesMax) {
    throw invalid_input(
        fmt::format("{} rows of {} features are too many for one request: the rows or their "
                    "predictions need {} bytes, and the limit is {}; send smaller batches",
                    rows.rows,
                    rows.features,
                    bytes,
                    kCallBytesMax));
  }
}

void check_rows(const RawRows& rows) {
  static_assert(std::endian::native == std::endian::little, "rows are little endian");
  const std::uint64_t element = rows.elements == ElementType::kByte ? 1 : sizeof(float);
  if (rows.rows == 0 || rows.features == 0) {
    throw invalid_input("there are no rows to predict");
  }
  if (rows.elements == ElementType::kItem) {
    check_call(rows, {});
    check_items(rows);
    return;
  }
  // Divide the size, because multiplying the count could overflow.
  const std::uint64_t count = std::uint64_t{rows.rows} * rows.features;
  if (rows.values.size() % element != 0 || rows.values.size() / element != count) {
    throw invalid_input(fmt::format("{} rows of {} features were declared, but {} bytes were sent",
                                    rows.rows,
                                    rows.features,
                                    rows.values.size()));
  }
  check_call(rows, {});
  if (rows.elements == ElementType::kByte) {
    return;
  }
  if (is_finite(rows.values.data(), count)) {
    return;
  }
  const std::size_t row_bytes = rows.features * sizeof(float);
  for (std::size_t row = 0; row < rows.rows; ++row) {
    if (!is_finite(rows.values.data() + row * row_bytes, rows.features)) {
      throw invalid_input(fmt::format("row {} has a feature that is not a finite number", row + 1));
    }
  }
}

ml::RowsView view_of(const RawRows& rows) {
  if (rows.elements == ElementType::kItem) {
    throw invalid_input("the model takes table rows, not images or texts");
  }
  ml::RowsView view{.rows = rows.rows, .features = rows.features, .values = {}};
  if (rows.elements == ElementType::kByte) {
    view.values = reinterpret_cast<const std::uint8_t*>(rows.values.data());
  } else {
    view.values = reinterpret_cast<const float*>(rows.values.data());
  }
  return view;
}

std::optional<RowPrediction> PredictionsView::at(std::size_t row) const {
  const std::string_view own = part(row, 1).values;
  RowPrediction prediction;
  if (layout.target_count > 0) {
    prediction.values.resize(layout.target_count);
    for (std::size_t k = 0; k < layout.target_count; ++k) {
      prediction.values[k] = element_at<double>(own, k);
      if (layout.has_scales) {
        prediction.scales.push_back(
            element_at<float>(own.substr(layout.target_count * sizeof(double)), k));
      }
    }
    return std::isnan(prediction.values.front()) ? std::nullopt : std::optional(prediction);
  }
  if (is_error_mark(element_at<std::uint32_t>(own, 0))) {
    return std::nullopt;
  }
  if (layout.embedding > 0) {
    prediction.values.resize(layout.embedding);
    for (std::size_t k = 0; k < layout.embedding; ++k) {
      prediction.values[k] = static_cast<double>(element_at<float>(own, k));
    }
    return prediction;
  }
  prediction.index = element_at<std::uint16_t>(classes, row);
  prediction.probabilities.resize(layout.probabilities);
  for (std::size_t k = 0; k < layout.probabilities; ++k) {
    prediction.probabilities[k] = element_at<float>(own, k);
  }
  prediction.probability = element_at<float>(own, layout.probabilities == 0 ? 0 : prediction.index);
  return prediction;
}

std::optional<RowError> PredictionsView::error_at(std::size_t row) const {
  const std::string_view own = part(row, 1).values;
  const auto bits = element_at<std::uint32_t>(own, 0);
  if (layout.target_count > 0 ? !std::isnan(element_at<double>(own, 0)) : !is_error_mark(bits)) {
    return std::nullopt;
  }
  const std::uint32_t code = bits - kRowErrorBits;
  return code < kRowErrorCount ? static_cast<RowError>(code) : RowError::kOverflow;
}

PredictionsView PredictionsView::part(std::size_t first, std::size_t rows) const {
  return {classes.substr(first * layout.class_bytes(), rows * layout.class_bytes()),
          values.substr(first * layout.value_bytes(), rows * layout.value_bytes()),
          layout};
}

PredictionLayout served_layout(const ml::Problem& problem,
                               std::size_t members,
                               bool encodes_inputs) {
  return {problem.target_count(), members > 1 || encodes_inputs ? problem.class_count() : 0};
}

void mark_incomplete(Predictions& predictions, const PredictionLayout& layout, std::size_t row) {
  mark_error(predictions, layout, row, RowError::kIncomplete);
}

void mark_error(Predictions& predictions,
                const PredictionLayout& layout,
                std::size_t row,
                RowError error) {
  const std::uint32_t bits = kRowErrorBits + static_cast<std::uint32_t>(error);
  char* const values = &predictions.values[row * layout.value_bytes()];
  for (std::size_t at = 0; at < layout.value_bytes(); at += sizeof bits) {
    std::memcpy(values + at, &bits, sizeof bits);
  }
}

Predictions copy_of(const PredictionsView& predictions) {
  return {.classes = std::string(predictions.classes),
          .values = std::string(predictions.values),
          .compute_ns = 0};
}

namespace {

/// Runs on every response, so it reads the arrays directly. Their sizes must have been checked.
void check_classes(const PredictionsView& predictions,
                   std::uint32_t rows,
                   const ServedModel& model) {
  const std::size_t classes = model.labels.size();
  const std::size_t stride = model.layout.value_bytes();
  const std::size_t width = std::max<std::size_t>(1, model.layout.probabilities);
  for (std::size_t row = 0; row < rows; ++row) {
    if (load_element<std::uint16_t>(predictions.classes.data(), row) >= classes) {
      throw invalid_input("a predicted class is out of range");
    }
    const char* const own = predictions.values.data() + row * stride;
    for (std::size_t k = 0; k < width; ++k) {
      // Non-negative floats are ordered like their bits, and all other floats have larger bits.
      if (load_element<std::uint32_t>(own, k) > kOneBits &&
          !is_error_mark(load_element<std::uint32_t>(own, 0))) {
        throw invalid_input("a probability is not between 0 and 1");
      }
    }
  }
}

void check_backbone_info(const BackboneInfo& backbone) {
  constexpr std::size_t kOriginBytesMax = 4096;
  if (backbone.source.size() + backbone.revision.size() > kOriginBytesMax) {
    throw invalid_input("the source or revision of the pretrained network is too long");
  }
  if (backbone.embedding > ml::kUnitsMax) {
    throw invalid_input(fmt::format("an embedding can have at most {} dimensions", ml::kUnitsMax));
  }
}

}  // namespace

ServedModel as_embedder(ServedModel model) {
  if (!model.backbone || model.backbone->embedding == 0) {
    throw invalid_input(fmt::format(
        "model '{}' has no embeddings; use a pretrained model that outputs features", model.model));
  }
  if (model.backbone->input == InputKind::kTextTable) {
    model.backbone->input = InputKind::kText;
  }
  model.layout = embedding_layout(model.backbone->embedding);
  model.labels.clear();
  model.has_encoder = false;
  return model;
}

void check_predictions(const PredictionsView& predictions,
                       std::uint32_t rows,
                       const ServedModel& model) {
  const PredictionLayout& layout = model.layout;
  if (predictions.classes.size() != rows * layout.class_bytes() ||
      predictions.values.size() != rows * layout.value_bytes()) {
    throw invalid_input("the number of predictions does not match the number of rows");
  }
  if (layout.class_bytes() > 0) {
    check_classes(predictions, rows, model);
    return;
  }
  for (std::size_t row = 0; row < rows; ++row) {
    const std::optional<RowPrediction> prediction = predictions.at(row);
    if (prediction && !std::all_of(prediction->values.begin(),
                                   prediction->values.end(),
                                   [](double value) { return std::isfinite(value); })) {
      throw invalid_input("a predicted value is not finite");
    }
    if (prediction && !std::ranges::all_of(prediction->scales, [](float scale) {
          return scale > 0 && std::isfinite(scale);
        })) {
      throw invalid_input("the scale of a prediction interval is not a positive number");
    }
  }
}

std::string packed(const Predictions& predictions) {
  return predictions.classes + predictions.values;
}

PredictionsView unpacked(std::string_view bytes, const PredictionLayout& layout) {
  const std::size_t class_bytes = bytes.size() / layout.row_bytes() * layout.class_bytes();
  return {bytes.substr(0, class_bytes), bytes.substr(class_bytes), layout};
}

std::uint32_t rows_at_once(const ServedModel& model) {
  // Each row is multiplied with all of an MLP's weights, which are most of its file.
  constexpr std::uint64_t kWeightBytes = 10'000'000'000;
  constexpr std::uint64_t kRowsMax = 65'536;
  const std::uint64_t response_size = kCallBytesMax / model.layout.row_bytes();
  const std::uint64_t rows = model.backbone
                                 ? item_batch_rows(model.backbone->input)
                                 : kWeightBytes / std::max<std::uint64_t>(1, model.file.bytes);
  return static_cast<std::uint32_t>(
      std::clamp<std::uint64_t>(rows, 1, std::min(kRowsMax, response_size)));
}

std::uint32_t rows_of_part(const ServedModel& model) {
  constexpr std::uint64_t kRequestBytes = 1U << 20U;
  return static_cast<std::uint32_t>(std::clamp<std::uint64_t>(
      kRequestBytes / (model.features * sizeof(float)), 1, rows_at_once(model)));
}

void check_served_model(const ServedModel& model) {
  require_input(model.positive_class < 2, "the positive class must be 0 or 1");
  const std::uint32_t target_count = model.layout.target_count;
  if (model.backbone) {
    check_backbone_info(*model.backbone);
    if (model.features != 1) {
      throw invalid_input("a model with a pretrained network takes one item per row");
    }
  }
  if (model.layout.embedding > 0) {
    if (!model.labels.empty() || model.layout.outputs() != model.layout.embedding ||
        model.layout.embedding != as_embedder(model).layout.embedding) {
      throw invalid_input("the model's outputs do not match the embeddings of its backbone");
    }
    return;
  }
  if (model.features == 0 || model.labels.empty() == (target_count == 0)) {
    throw invalid_input("a model must have features, and either classes or regression targets");
  }
  if (model.layout.probabilities != 0 && model.layout.probabilities != model.labels.size()) {
    throw invalid_input("the number of probabilities does not match the number of classes");
  }
  if (model.features > ml::kUnitsMax || model.labels.size() > ml::kUnitsMax ||
      target_count > ml::kUnitsMax) {
    throw invalid_input(fmt::format(
        "a model can have at most {} features, classes and regression targets", ml::kUnitsMax));
  }
}

void check_length_of(const std::vector<std::string>& labels) {
  std::size_t bytes = 0;
  for (const std::string& label : labels) {
    if (label.size() > kLabelBytesMax) {
      throw invalid_input(fmt::format(
          "the model has a class label of {} bytes; at most {} are allowed, so use a shorter label",
          label.size(),
          kLabelBytesMax));
    }
    bytes += label.size();
  }
  if (bytes > kLabelsBytesMax) {
    throw invalid_input(fmt::format(
        "the model's class labels total {} bytes; at most {} are allowed, so use shorter labels",
        bytes,
        kLabelsBytesMax));
  }
}

}  // namespace gradmill
