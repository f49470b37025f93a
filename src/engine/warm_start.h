// A training that goes on from a model.
#pragma once

#include <string>

#include "base/blob.h"
#include "engine/signature.h"
#include "engine/wishes.h"

namespace gradmill::engine {

/// The model of --init-from, which brings its topology, labels, encoder and standardization along.
/// All functions throw Error(kInvalidInput) that names the file, and what does not go with it.
class WarmStart {
 public:
  /// Reads the model, and makes `wishes` say what it is.
  explicit WarmStart(TrainingWishes& wishes);

  [[nodiscard]] const Signature& signature() const { return signature_; }
  [[nodiscard]] const ml::Standardization& standardization() const {
    return model_.standardization;
  }

  /// The weights for a job of `rule`. Classes that the model lacks start unlikely; the networks of
  /// the job take those of the model in turn.
  [[nodiscard]] Blob weights(const ml::TrainingRule& rule) const;

 private:
  void take_network(TrainingWishes& wishes) const;
  void take_targets(TrainingWishes& wishes) const;
  [[noreturn]] void refuse(const std::string& has) const;

  std::string path_;
  formats::ModelFile model_;
  Signature signature_;
};

}  // namespace gradmill::engine
