// The MLP as a Learner.
#pragma once

#include <span>
#include <string>

#include "ml/ensemble/learner.h"
#include "ml/ensemble/portfolio.h"
#include "ml/training_config.h"

namespace gradmill::ml {

class MlpLearner final : public Learner {
 public:
  /// `config` must pass check_config().
  explicit MlpLearner(TrainingConfig config)
      : Learner(problem_of(config), config.members, config.seed), config_(std::move(config)) {}
  /// The LearnerFactory of MLPs.
  [[nodiscard]] static LearnerPtr from_settings(const nlohmann::json& settings);

  [[nodiscard]] const TrainingConfig& config() const { return config_; }

  [[nodiscard]] std::string_view name() const override { return "mlp"; }
  [[nodiscard]] nlohmann::json settings() const override;
  [[nodiscard]] HyperparameterValues hyperparameters() const override;
  [[nodiscard]] nlohmann::ordered_json summary() const override;
  [[nodiscard]] FitCost cost(std::uint64_t rows) const override;
  [[nodiscard]] std::uint32_t cross_inputs() const override { return config_.inputs.cross_inputs; }
  /// The rows of the result are Samples.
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
  [[nodiscard]] bool underfits(std::span<const FitRecord* const> fits,
                               Growth growth) const override;
  [[nodiscard]] LearnerPtr larger(Growth growth) const override;

 private:
  TrainingConfig config_;
};

/// Returns a portfolio of MLPs, with the seed of the first. Throws like check_config().
[[nodiscard]] Portfolio mlp_portfolio(std::span<const TrainingConfig> configs);

/// Lets jobs train MLPs, and model files contain them. Thread-safe and idempotent.
void register_mlp_learner();

}  // namespace gradmill::ml
