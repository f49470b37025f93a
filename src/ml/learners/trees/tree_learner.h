// Gradient-boosted trees as a Learner.
#pragma once

#include "ml/ensemble/learner.h"
#include "ml/learners/trees/tree_config.h"

namespace gradmill::ml {

class TreeLearner final : public Learner {
 public:
  /// Throws Error(kInvalidInput) if a value is out of range, or the values are inconsistent.
  explicit TreeLearner(TreeConfig config);
  /// The LearnerFactory of trees.
  [[nodiscard]] static LearnerPtr from_settings(const nlohmann::json& settings);

  [[nodiscard]] const TreeConfig& config() const { return config_; }

  [[nodiscard]] std::string_view name() const override;
  [[nodiscard]] nlohmann::json settings() const override;
  [[nodiscard]] HyperparameterValues hyperparameters() const override;
  [[nodiscard]] nlohmann::ordered_json summary() const override;
  [[nodiscard]] FitCost cost(std::uint64_t rows) const override;
  [[nodiscard]] std::uint32_t cross_inputs() const override { return config_.inputs.cross_inputs; }
  /// The rows of the result are Samples, which networks can share.
  [[nodiscard]] LearnerData prepare(const BorrowedShard& shard) const override;
  [[nodiscard]] std::string data_key() const override;
  [[nodiscard]] FitResult fit(const LearnerData& data,
                              const FitRequest& request,
                              std::string_view checkpoint,
                              const FitControl& control) const override;
  [[nodiscard]] std::shared_ptr<const FitInRounds> in_rounds() const override;
  [[nodiscard]] LearnerPtr with_moments(const Standardization& moments) const override;
  [[nodiscard]] bool accepts(std::string_view parameters) const override;
  [[nodiscard]] MemberPtr member(std::string_view parameters,
                                 double inverse_temperature) const override;

 private:
  TreeConfig config_;
};

/// Lets jobs train boosted trees, and model files contain them. Thread-safe and idempotent.
void register_tree_learner();

}  // namespace gradmill::ml
