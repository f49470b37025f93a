// Finds the data that a registered model was trained on.
#pragma once

#include <memory>
#include <string>

#include "coordinator/api/route.h"
#include "pipeline/predict/prediction_input.h"

namespace gradmill::coordinator::web {

/// Labelled rows that are ready for prediction, and the memory reserved for them.
struct ModelRows {
  std::unique_ptr<Uploads::Reservation> reservation;
  table::Table table;
  model::Rows incomplete;  ///< See Signature::prepare_table().
};

/// Reads a stored table, without its malformed rows. Throws Error(kNotFound) if it does not exist,
/// and Error(kInvalidInput) if it does not suit the model.
[[nodiscard]] ModelRows rows_of_stored_table(const Call& call,
                                             const std::string& data_id,
                                             const model::Signature& signature);

/// Decodes a sample of the training job's validation rows, or else of its training rows. A job does
/// not keep texts, so a model with text columns gets its stored table instead. Throws
/// Error(kNotFound) if the data is gone, and Error(kInvalidInput) for a model of images.
[[nodiscard]] ModelRows rows_of_model(const Call& call,
                                      const ModelVersion& version,
                                      const model::Signature& signature);

/// A stored table or image folder on which models are evaluated, and the memory reserved for it.
class EvaluationData {
 public:
  /// Pins the version of a table. `call` must outlive this object.
  EvaluationData(const Call& call, const std::string& data_id, std::size_t models);

  /// Reads the data for one of the models. Throws Error(kInvalidInput) if it is unsuitable, or if
  /// the predictions of all models would be too large.
  [[nodiscard]] pipeline::PredictionInput read(const ServedModel& version,
                                               const model::Signature& signature,
                                               const std::vector<std::string>& keep = {}) const;

 private:
  const Call& call_;
  std::string data_id_;
  std::size_t models_;
  std::optional<FileManifest> file_;
  Uploads::Reservation reservation_;
};

/// Loads a version with all class probabilities. A pretrained network runs on the nodes instead,
/// because the coordinator may lack its runtime. `call` must outlive the result.
[[nodiscard]] std::shared_ptr<const model::Model> model_to_evaluate(
    const Call& call, const std::shared_ptr<const ServedModel>& version);

}  // namespace gradmill::coordinator::web
