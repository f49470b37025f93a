// Warm start: continues training from an existing model.
#pragma once

#include <string>
#include <vector>

#include "base/blob.h"
#include "engine/options/training_options.h"
#include "ml/mlp/mlp_member.h"
#include "model/signature.h"

namespace gradmill::engine {

/// The model given by --init-from. The new job inherits its weights, topology, class labels,
/// encoder and standardization. Of an ensemble of different networks, it inherits the kind with the
/// largest total weight.
class WarmStart {
 public:
  /// Reads the warm-start model file and updates `options` to match its task, metric and
  /// architecture. Throws Error(kInvalidInput), naming the file, if it is unreadable or conflicts
  /// with explicit options.
  WarmStart(const SharedBytes& file, TrainingOptions& options);

  /// Returns whether there are weights to continue from, which adopt() and weights() require.
  [[nodiscard]] bool has_networks() const { return !networks_.empty(); }
  /// Returns the label of the model's positive class, or an empty string if it records none.
  [[nodiscard]] std::string positive_class() const;
  [[nodiscard]] const model::Signature& signature() const { return signature_; }
  [[nodiscard]] const ml::Standardization& standardization() const {
    return model_.problem.standardization;
  }

  /// Gives `rule`, which is otherwise complete, the model's input layout and link. Throws
  /// Error(kInvalidInput) if the rule's kind of training does not support them.
  void adopt(ml::TrainingConfig& rule) const;

  /// Returns the warm-start weights for a job with the training configuration `rule`. New classes
  /// start with zero weights and the lowest existing bias. Ensemble members cycle through the
  /// members of the source model.
  [[nodiscard]] Blob weights(const ml::TrainingConfig& rule) const;

  /// Marks the features for which the model has no input as unused, with a warning for each.
  void exclude_new_columns(table::Schema& schema) const;

  /// Returns a warning if the model has members that are not networks, or else an empty message.
  [[nodiscard]] Diagnostic dropped_members_warning() const;

 private:
  void inherit_architecture(TrainingOptions& options) const;
  void inherit_metric(TrainingOptions& options) const;
  void inherit_targets(TrainingOptions& options) const;
  [[noreturn]] void throw_conflict(const std::string& has, const Remedy& remedy = {}) const;

  std::string path_;
  formats::ModelFile model_;
  model::Signature signature_;
  std::vector<const ml::MlpMember*> networks_;  // The inherited members of model_, all alike.
};

}  // namespace gradmill::engine
