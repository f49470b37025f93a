#include "model/pretrained_model.h"

#include <algorithm>
#include <cstring>
#include <utility>
#include <vector>

#include "model/ensemble_model.h"
#include "model/formats/stored_model.h"
#include "model/pretrained/backbone_runner.h"
#include "model/tabular_model.h"

namespace gradmill::model {
namespace {

/// Copies a table row's encoded features to `features`, and returns the texts whose embeddings
/// follow them. A malformed row fails alone, because a batch may merge several clients' requests.
std::vector<BackboneItem> split_table_row(const Signature& signature,
                                          const ItemView& row,
                                          std::span<float> features) {
  if (row.error) {
    return {BackboneItem{row, {}}};
  }
  const BackboneItem unreadable = {{.error = RowError::kUnreadable}, {}};
  std::vector<ItemView> parts;
  try {
    parts = split_items(row.bytes);
  } catch (const Error&) {
    return {unreadable};
  }
  const std::size_t encoded = signature.encoder.features();
  if (parts.size() != 1 + signature.text_columns.size() ||
      parts[0].bytes.size() != encoded * sizeof(float) ||
      formats::find_non_finite(parts[0].bytes, ml::TensorType::kFloat)) {
    return {unreadable};
  }
  std::ranges::copy(parts[0].bytes, reinterpret_cast<char*>(features.data()));
  const std::size_t width = signature.backbone->embedding;
  std::vector<BackboneItem> texts;
  for (std::size_t n = 1; n < parts.size(); ++n) {
    texts.push_back({parts[n], features.subspan(encoded + (n - 1) * width, width)});
  }
  return texts;
}

/// Appends each row's warning to its values; see PredictionLayout::has_warnings.
std::string with_row_warnings(std::string_view values, std::span<const RowWarning> warnings) {
  std::string joined;
  for (std::size_t n = 0; n < warnings.size(); ++n) {
    const std::size_t row_bytes = values.size() / warnings.size();
    const auto code = static_cast<float>(warnings[n]);
    joined += values.substr(n * row_bytes, row_bytes);
    joined.append(reinterpret_cast<const char*>(&code), sizeof code);
  }
  return joined;
}

/// Returns the head's predictions if there is a head, else the network's own class probabilities if
/// the signature has labels, and otherwise embeddings.
class PretrainedModel final : public TabularModel {
 public:
  /// `width` is the number of floats per row before the head, which may be null.
  PretrainedModel(Signature signature,
                  std::shared_ptr<const BackboneRunner> runner,
                  std::uint32_t width,
                  std::shared_ptr<const Model> head,
                  ImageFit fit)
      : signature_(std::move(signature)),
        runner_(std::move(runner)),
        width_(width),
        head_(std::move(head)),
        fit_(fit) {}

  [[nodiscard]] const Signature& signature() const override { return signature_; }

  [[nodiscard]] PredictionLayout layout() const override {
    if (head_ != nullptr) {
      PredictionLayout of_head = head_->layout();
      of_head.has_warnings = true;
      return of_head;
    }
    return output() == BackboneOutput::kEmbedding
               ? embedding_layout(width_)
               : PredictionLayout{.probabilities = width_, .has_warnings = true};
  }

  [[nodiscard]] std::shared_ptr<const Model> embedder(ImageFit fit) const override {
    BackboneInfo backbone = *signature_.backbone;
    if (backbone.embedding == 0) {
      return nullptr;
    }
    backbone.input = takes_images() ? InputKind::kImage : InputKind::kText;
    return std::make_shared<const PretrainedModel>(
        Signature{table::Encoder::plain(1, 1), {}, backbone},
        runner_,
        backbone.embedding,
        nullptr,
        fit == ImageFit::kAsModel ? fit_ : fit);
  }

  [[nodiscard]] std::uint64_t bytes() const override {
    return runner_->bytes() + (head_ == nullptr ? 0 : head_->bytes());
  }

 private:
  [[nodiscard]] bool takes_images() const {
    return signature_.backbone->input == InputKind::kImage;
  }

  [[nodiscard]] BackboneOutput output() const {
    return head_ != nullptr || signature_.labels.empty() ? BackboneOutput::kEmbedding
                                                         : BackboneOutput::kProbabilities;
  }

  [[nodiscard]] std::size_t chunk_rows(const Batch& batch) const override {
    return takes_images() ? chunk_rows_min(batch) : kTextsPerWorker;
  }

  // Fewer items than this take less time than starting another worker.
  [[nodiscard]] std::size_t chunk_rows_min(const Batch& /*batch*/) const override {
    return takes_images() ? 4 : 16;
  }

  [[nodiscard]] Predictions predict_features(const RawRows& /*rows*/) const override {
    throw invalid_input(std::string("the model takes ") + (takes_images() ? "images" : "texts") +
                        ", not numeric features");
  }

  [[nodiscard]] Predictions predict_item_chunk(const RawRows& rows,
                                               const std::stop_token& stop) const override {
    const std::vector<ItemView> items = split_items(rows.values);
    std::vector<float> outputs(items.size() * width_);
    std::vector<std::optional<RowError>> errors(items.size());
    std::vector<RowWarning> warnings(items.size());
    std::vector<BackboneItem> parts;
    std::vector<std::size_t> row_of_part;
    for (std::size_t n = 0; n < items.size(); ++n) {
      const std::span<float> values(&outputs[n * width_], width_);
      if (signature_.takes_items()) {
        parts.push_back({items[n], values});
      } else {
        std::ranges::copy(split_table_row(signature_, items[n], values), std::back_inserter(parts));
      }
      row_of_part.resize(parts.size(), n);
    }
    BackboneRunner::Session session(*runner_, fit_, stop);
    const TimePoint start = TimePoint::clock::now();
    session.run(output(), parts);
    for (std::size_t n = 0; n < parts.size(); ++n) {
      if (const std::size_t row = row_of_part[n]; !errors[row]) {
        errors[row] = parts[n].item.error;
        warnings[row] = parts[n].warning == RowWarning::kNone ? warnings[row] : parts[n].warning;
      }
    }
    Predictions predictions = predictions_from(outputs);
    predictions.values = with_row_warnings(predictions.values, warnings);
    for (std::size_t n = 0; n < items.size(); ++n) {
      if (errors[n]) {
        mark_error(predictions, layout(), n, *errors[n]);
      }
    }
    predictions.compute_ns = std::chrono::nanoseconds(TimePoint::clock::now() - start).count();
    return predictions;
  }

  /// `outputs` is row-major [rows, width_].
  [[nodiscard]] Predictions predictions_from(std::span<const float> outputs) const {
    const auto rows = static_cast<std::uint32_t>(outputs.size() / width_);
    const std::string_view values(reinterpret_cast<const char*>(outputs.data()),
                                  outputs.size_bytes());
    if (head_ != nullptr) {
      return head_->predict(RawRows{ElementType::kFloat, rows, width_, values}, {});
    }
    Predictions predictions;
    predictions.values = values;
    for (std::size_t n = 0; output() == BackboneOutput::kProbabilities && n < rows; ++n) {
      const std::span<const float> row = outputs.subspan(n * width_, width_);
      const auto top = static_cast<std::uint16_t>(std::ranges::max_element(row) - row.begin());
      predictions.classes.append(reinterpret_cast<const char*>(&top), sizeof top);
    }
    return predictions;
  }

  Signature signature_;
  std::shared_ptr<const BackboneRunner> runner_;
  std::uint32_t width_;
  std::shared_ptr<const Model> head_;
  ImageFit fit_;
};

}  // namespace

std::shared_ptr<const Model> load_pretrained(const formats::ModelFile& file, Signature signature) {
  std::shared_ptr<const BackboneRunner> runner = BackboneRunner::shared(file);
  std::uint32_t width = signature.labels.empty()
                            ? signature.backbone->embedding
                            : static_cast<std::uint32_t>(signature.labels.size());
  std::shared_ptr<const Model> head;
  if (!file.members.empty()) {
    width = file.problem.row_width;
    head = load_ensemble(file,
                         {.encoder = {}, .labels = {}, .decision = signature.decision},
                         Probabilities::kAsServed);
  }
  return std::make_shared<const PretrainedModel>(
      std::move(signature),
      std::move(runner),
      width,
      std::move(head),
      file.metadata_value("image_fit") == "whole" ? ImageFit::kWhole : ImageFit::kAsModel);
}

}  // namespace gradmill::model
