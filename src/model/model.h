// The interface behind every prediction, whether local, online or in a batch job.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>
#include <variant>

#include "model/formats/model_file.h"
#include "model/signature.h"
#include "protocol/prediction.h"
#include "table/table.h"

namespace gradmill::model {

/// Rows of a table that Signature::prepare_table() has checked.
struct TableRows {
  const table::Table* table = nullptr;
  std::span<const std::uint32_t> rows{};
  /// The table's rows that lack a required value, sorted. Each gets a per-row error.
  std::span<const std::uint32_t> incomplete{};
};

/// Row-major cells, as decoded from a request. Cheaper to build than a table.
struct RecordRows {
  const table::CellRows* cells = nullptr;  ///< [rows, the encoder's columns].
  std::size_t rows = 0;
  /// The rows that hold placeholders for invalid input, sorted. Each gets a per-row error.
  std::span<const std::uint32_t> incomplete{};
  std::span<const std::string> texts{};  ///< [rows, the signature's text columns].
  const InputCounts* counts = nullptr;   ///< Their count_inputs(), if that is known already.
};

/// A non-owning batch of inputs, with one alternative per input format. RawRows are encoded
/// features that check_rows() has accepted, or any number of items.
using Batch = std::variant<RawRows, TableRows, RecordRows>;

/// Options that do not affect the predicted values.
struct PredictOptions {
  int threads = 1;
  std::stop_token stop{};  ///< Makes predict() throw Error(kCancelled).
};

/// A model that is ready for inference, in this process or on a cluster. Thread-safe.
class Model {
 public:
  virtual ~Model() = default;

  /// Describes the inputs and the class labels.
  [[nodiscard]] virtual const Signature& signature() const = 0;

  /// Describes the output of a row: a class with probabilities, or a vector of values.
  [[nodiscard]] virtual PredictionLayout layout() const = 0;

  /// Returns a prediction or an error (see PredictionsView::at()) for each row, in order. A row's
  /// result does not depend on the other rows. Throws Error(kInvalidInput) if the batch as a whole
  /// does not match the signature.
  [[nodiscard]] virtual Predictions predict(const Batch& batch,
                                            const PredictOptions& options) const = 0;

  /// Returns a model that maps items to the embeddings of this model's backbone, or null unless
  /// this process runs one.
  [[nodiscard]] virtual std::shared_ptr<const Model> embedder(ImageFit /*fit*/) const {
    return nullptr;
  }

  /// Returns the approximate memory use in this process, for caches.
  [[nodiscard]] virtual std::uint64_t bytes() const = 0;
};

/// Which class probabilities a model returns.
enum class Probabilities { kAsServed, kAll };

/// Loads a parsed model file. Throws Error(kInvalidInput), prefixed with `name`, if it is
/// inconsistent.
[[nodiscard]] std::shared_ptr<const Model> load_model(const formats::ModelFile& file,
                                                      const std::string& name,
                                                      Probabilities probabilities);

/// Loads the bytes of a registered model file for serving. Throws Error(kInvalidInput).
[[nodiscard]] std::shared_ptr<const Model> load_served_model(const SharedBytes& file);

}  // namespace gradmill::model
