// Gradient-boosted trees as a Member.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "ml/inference/member.h"
#include "ml/learners/trees/forest.h"
#include "ml/learners/trees/tree_config.h"

namespace gradmill::ml {

/// What a fit learns. A margin is its bias plus the sum of its trees.
struct TreeParameters {
  std::vector<float> bias{};        ///< [trees_per_round()].
  std::vector<float> statistics{};  ///< See InputLayout::statistics_size().
  Forest forest{};

  [[nodiscard]] std::string encode() const;
  /// Throws Error(kInvalidInput) for malformed bytes.
  [[nodiscard]] static TreeParameters decode(std::string_view bytes);
  /// Throws Error(kInvalidInput) unless all values are finite and suit these inputs and outputs.
  void check(const Problem& problem, const InputLayout& inputs) const;
};

/// Converts a row's margins to logits, or to targets in their original units.
void write_tree_outputs(const Problem& problem,
                        const OutputTransform& output,
                        const double* margins,
                        double* outputs);

class TreeMember final : public Member {
 public:
  static constexpr const char* kLearner = "trees";

  /// The settings that the members of one candidate share.
  struct Spec {
    InputLayout inputs{};
    OutputTransform output{};
    std::uint32_t depth = 0;  ///< The limit in training. It only describes the member.
  };

  /// Only a member whose `parameters` pass their check can predict.
  TreeMember(Spec spec, TreeParameters parameters)
      : spec_(std::move(spec)), parameters_(std::move(parameters)) {}
  /// The MemberKind of trees.
  [[nodiscard]] static MemberLoader loader(const Problem& problem, const MemberSettings& settings);

  [[nodiscard]] const Spec& spec() const { return spec_; }
  [[nodiscard]] const TreeParameters& parameters() const { return parameters_; }

  [[nodiscard]] std::string_view learner() const override { return kLearner; }
  [[nodiscard]] MemberDescription description() const override;
  [[nodiscard]] std::vector<Tensor> tensors() const override;
  [[nodiscard]] MemberSettings settings() const override;
  [[nodiscard]] std::uint32_t cross_inputs() const override { return spec_.inputs.cross_inputs; }
  [[nodiscard]] double latency() const override;
  [[nodiscard]] MemberPtr with_logit_offsets(std::span<const double> offsets) const override;
  [[nodiscard]] std::unique_ptr<const PreparedMember> prepare(
      const Problem& problem) const override;

 private:
  Spec spec_;
  TreeParameters parameters_;
};

}  // namespace gradmill::ml
