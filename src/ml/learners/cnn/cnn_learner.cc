#include "ml/learners/cnn/cnn_learner.h"

#include "base/json_codec.h"
#include "base/number_text.h"
#include "ml/learners/cnn/cnn_fit.h"
#include "ml/learners/cnn/epoch_history.h"
#include "ml/learners/cnn/image_shard.h"
#include "ml/learners/mlp/mlp_member.h"
#include "ml/parameter_bytes.h"
#include "ml/training/server_optimizer.h"

namespace gradmill::ml {
namespace {

class CnnLearner final : public Learner {
 public:
  explicit CnnLearner(const CnnConfig& config)
      : Learner({.row_width = image_bytes(config.image_size), .outputs = config.classes},
                1,
                config.seed),
        config_(config) {}

  [[nodiscard]] std::string_view name() const override { return "cnn"; }
  [[nodiscard]] nlohmann::json settings() const override { return JsonMapping::write(config_); }

  [[nodiscard]] HyperparameterValues hyperparameters() const override {
    return {{"architecture", config_.architecture},
            {"image-size", std::to_string(config_.image_size)},
            {"augmentation", config_.augmentation},
            {"epochs", std::to_string(config_.epochs)},
            {"batch-size", std::to_string(config_.batch_size)},
            {"eta", number_text(config_.learning_rate)},
            {"weight-decay", number_text(config_.weight_decay)},
            {"label-smoothing", number_text(config_.label_smoothing)}};
  }

  [[nodiscard]] nlohmann::ordered_json summary() const override {
    return {{"architecture", config_.architecture}, {"learning_rate", config_.learning_rate}};
  }

  [[nodiscard]] FitCost cost(std::uint64_t rows) const override {
    // A checkpoint has the weights, and either the frozen features or two moments and the best
    // epoch.
    const std::uint64_t weights = config_.weight_bytes_max();
    const std::uint64_t features =
        (config_.is_pretrained() ? kProbeRowsMax : 0) * (config_.features() + 2ULL) * sizeof(float);
    return {config_.flop_per_image() * static_cast<double>(rows) * config_.epochs,
            weights / sizeof(float),
            weights + std::max(features, 3 * weights) + 2 * held_out_bytes_max(config_.classes) +
                kTrainingLogBytesMax};
  }

  [[nodiscard]] LearnerData prepare(const BorrowedShard& shard) const override {
    return {std::make_shared<const BorrowedShard>(shard), shard.rows * sizeof(double), shard.owner};
  }

  [[nodiscard]] FitResult fit(const LearnerData& data,
                              const FitRequest& request,
                              std::string_view checkpoint,
                              const FitControl& control) const override {
    const auto& images = *static_cast<const BorrowedShard*>(data.rows.get());
    return fit_cnn(config_, images, request.start, checkpoint, control);
  }

  [[nodiscard]] std::shared_ptr<const FitInRounds> in_rounds() const override {
    return cnn_in_rounds(config_);
  }

  [[nodiscard]] bool accepts(std::string_view parameters) const override {
    try {
      const CnnParameters fitted = CnnParameters::decode(parameters);
      return fitted.head.size() == config_.head_size() * sizeof(float) &&
             all_finite(fitted.head, Precision::kFloat) && !fitted.backbone.empty();
    } catch (const Error&) {
      return false;
    }
  }

  [[nodiscard]] MemberPtr member(std::string_view parameters,
                                 double inverse_temperature) const override {
    std::vector<float> head;
    if (!parameters.empty()) {
      require_input(accepts(parameters), "the weights do not match the network");
      head = parameters_from<float>(CnnParameters::decode(parameters).head);
    }
    for (float& value : head) {
      value = static_cast<float>(value * inverse_temperature);
    }
    return make_mlp_member({.topology = {{config_.features(), config_.classes}}},
                           bytes_from<float>(head));
  }

  [[nodiscard]] std::optional<TrainedBackbone> trained_backbone(
      std::string_view parameters) const override {
    CnnParameters fitted = CnnParameters::decode(parameters);
    return TrainedBackbone{
        fitted.backbone, config_.features(), std::move(fitted.scores), fitted.is_frozen};
  }

 private:
  const CnnConfig config_;
};

}  // namespace

LearnerPtr make_cnn_learner(const CnnConfig& config) {
  config.check();
  return std::make_shared<const CnnLearner>(config);
}

void register_cnn_learner() {
  register_learner("cnn", [](const nlohmann::json& settings) {
    CnnConfig config = {.mean = {}, .deviation = {}};
    JsonMapping::read(settings, config);
    return make_cnn_learner(config);
  });
}

}  // namespace gradmill::ml
