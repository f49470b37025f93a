// A kind of member that the library does not know.
#pragma once

#include <algorithm>
#include <utility>

#include "ml/inference/member.h"
#include "ml/parameter_bytes.h"

namespace gradmill::ml {

/// A decision stump, which compares one feature with a threshold.
class StumpMember final : public Member, public PreparedMember {
 public:
  /// `leaves` is [2, outputs]. Its second row applies above the threshold.
  StumpMember(std::int32_t feature, int threshold, std::vector<double> leaves)
      : feature_(feature), threshold_(threshold), leaves_(std::move(leaves)) {}

  static void register_kind() {
    register_member_kind(
        "stump", [](const Problem&, const MemberSettings& settings) -> MemberLoader {
          return [threshold =
                      std::stoi(settings.at("threshold"))](std::span<const Tensor> tensors) {
            const auto data = [&](const char* name) {
              return std::ranges::find(tensors, name, &Tensor::name)->data;
            };
            return std::make_shared<StumpMember>(parameters_from<std::int32_t>(data("split")).at(0),
                                                 threshold,
                                                 parameters_from<double>(data("leaves")));
          };
        });
  }

  std::string_view learner() const override { return "stump"; }
  MemberDescription description() const override { return {"2 leaves", settings()}; }
  MemberSettings settings() const override { return {{"threshold", std::to_string(threshold_)}}; }
  std::vector<Tensor> tensors() const override {
    return {{"split", TensorType::kInt32, {1}, {reinterpret_cast<const char*>(&feature_), 4}},
            {"leaves",
             TensorType::kDouble,
             {2, leaves_.size() / 2},
             {reinterpret_cast<const char*>(leaves_.data()), bytes()}}};
  }
  std::unique_ptr<const PreparedMember> prepare(const Problem& /*problem*/) const override {
    return std::make_unique<StumpMember>(*this);
  }

  void predict(MemberBatch& batch, double* outputs) const override {
    const std::size_t width = batch.problem().outputs;
    for (std::size_t row = 0; row < batch.rows().rows; ++row) {
      const float* const values = batch.floats() + row * batch.rows().features;
      const bool is_above = values[feature_] > static_cast<float>(threshold_);
      std::copy_n(&leaves_[is_above ? width : 0], width, outputs + row * width);
    }
  }
  std::size_t bytes() const override { return leaves_.size() * sizeof(double); }

 private:
  std::int32_t feature_;
  int threshold_;
  std::vector<double> leaves_;
};

}  // namespace gradmill::ml
