// A learner that the library does not know.
#pragma once

#include <cmath>

#include <nlohmann/json.hpp>

#include "ml/ensemble/learner.h"
#include "ml/stump_member.h"

namespace gradmill::ml {

/// Counts two classes on either side of a threshold. Rows have one feature, which is a byte. The
/// parameters are the logits, [side, class].
class StumpLearner final : public Learner {
 public:
  StumpLearner(int threshold, std::uint32_t fold_count)
      : Learner({.row_width = 1, .outputs = 2}, fold_count, 0), threshold_(threshold) {}

  static void register_kinds() {
    StumpMember::register_kind();
    register_learner("stump", [](const nlohmann::json& values) -> LearnerPtr {
      return std::make_shared<StumpLearner>(values.at("threshold").get<int>(),
                                            values.at("folds").get<std::uint32_t>());
    });
  }

  std::string_view name() const override { return "stump"; }
  nlohmann::json settings() const override {
    return {{"threshold", threshold_}, {"folds", folds()}};
  }
  HyperparameterValues hyperparameters() const override {
    return {{"threshold", std::to_string(threshold_)}};
  }
  nlohmann::ordered_json summary() const override { return {{"threshold", threshold_}}; }
  FitCost cost(std::uint64_t rows) const override {
    return {static_cast<double>(rows), kLogits, kLogits * sizeof(double)};
  }

  LearnerData prepare(const BorrowedShard& shard) const override {
    const auto rows = std::make_shared<Rows>();
    for (std::uint32_t row = 0; row < shard.rows; ++row) {
      rows->emplace_back(std::get<const std::uint8_t*>(shard.values)[row], shard.labels[row]);
    }
    return {rows, rows->size() * sizeof(Rows::value_type)};
  }

  FitResult fit(const LearnerData& data,
                const FitRequest& request,
                std::string_view /*checkpoint*/,
                const FitControl& /*control*/) const override {
    const Rows& rows = *static_cast<const Rows*>(data.rows.get());
    const auto leaf_of = [&](std::uint32_t row) { return rows[row].first > threshold_ ? 2U : 0U; };
    std::vector<double> logits(kLogits, 1);
    HeldOut held_out;
    for (std::uint32_t row = 0; row < rows.size(); ++row) {
      if (row % folds() == request.spec.fold) {
        held_out.rows.push_back(row);
      } else {
        ++logits[leaf_of(row) + rows[row].second];
      }
    }
    std::ranges::transform(logits, logits.begin(), [](double count) { return std::log(count); });
    for (const std::uint32_t row : held_out.rows) {
      held_out.truth.push_back(rows[row].second);
      held_out.outputs.push_back(logits[leaf_of(row)]);
      held_out.outputs.push_back(logits[leaf_of(row) + 1]);
    }
    FitResult result;
    result.training.delta =
        encode_fit_record({request.spec, 1, held_out, bytes_from<double>(logits)});
    result.training.epochs = 1;
    return result;
  }

  bool accepts(std::string_view parameters) const override {
    return parameters.size() == kLogits * sizeof(double);
  }
  MemberPtr member(std::string_view parameters, double inverse_temperature) const override {
    const std::vector<double> logits =
        parameters.empty() ? std::vector<double>(kLogits) : parameters_from<double>(parameters);
    std::vector<double> leaves(kLogits);
    for (std::size_t n = 0; n < kLogits; ++n) {
      leaves[n] = 1 / (1 + std::exp(inverse_temperature * (logits[n ^ 1U] - logits[n])));
    }
    return std::make_shared<StumpMember>(0, threshold_, leaves);
  }

 private:
  using Rows = std::vector<std::pair<std::uint8_t, std::uint16_t>>;  // Features and labels.
  static constexpr std::size_t kLogits = 4;

  int threshold_;
};

}  // namespace gradmill::ml
