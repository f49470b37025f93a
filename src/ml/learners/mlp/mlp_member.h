// A trained MLP as a member of a model.
#pragma once

#include <optional>
#include <string>

#include "ml/inference/latency.h"
#include "ml/inference/member.h"
#include "ml/inputs/packed_embeddings.h"
#include "ml/member_spec.h"
#include "ml/training_config.h"

namespace gradmill::ml {

/// The tensors are `layers.N.weight` [out, in] and `layers.N.bias` [out] by layer, followed by the
/// lookup tables `embedding` and `statistics` if the input layout has them. Packed embeddings are
/// `embedding.exponents` [rows] and `embedding.codes` [stored rows, units] instead. The settings
/// are `activation` and, unless they have their defaults, `inputs`, `link`, `lowest` and `highest`.
class MlpMember final : public Member {
 public:
  static constexpr const char* kLearner = "mlp";

  /// `parameters` is the little-endian flat vector, [spec.parameter_size()]. If it is empty, the
  /// member only describes a network: its tensors have no data, and it cannot be prepared. If the
  /// embeddings are stored `packed`, `parameters` has their unpacked values.
  MlpMember(MemberSpec spec,
            Activation activation,
            Precision precision,
            std::string parameters,
            std::optional<PackedEmbeddings> packed = {});

  /// The MemberKind of MLPs.
  [[nodiscard]] static MemberLoader loader(const Problem& problem, const MemberSettings& settings);

  [[nodiscard]] std::string_view learner() const override { return kLearner; }
  [[nodiscard]] MemberDescription description() const override;
  [[nodiscard]] std::vector<Tensor> tensors() const override;
  /// Like tensors(), with the embeddings unpacked.
  [[nodiscard]] std::vector<Tensor> unpacked_tensors() const;
  [[nodiscard]] std::uint64_t unpacked_values() const override {
    return packed_ ? spec_.embedding_size() : 0;
  }
  [[nodiscard]] MemberSettings settings() const override;
  [[nodiscard]] std::uint32_t cross_inputs() const override { return spec_.inputs.cross_inputs; }
  [[nodiscard]] double latency() const override { return network_latency(spec_); }
  [[nodiscard]] MemberPtr with_logit_offsets(std::span<const double> offsets) const override;
  [[nodiscard]] std::unique_ptr<const PreparedMember> prepare(
      const Problem& problem) const override;

  [[nodiscard]] const MemberSpec& spec() const { return spec_; }
  [[nodiscard]] Activation activation() const { return activation_; }
  [[nodiscard]] Precision precision() const { return precision_; }
  [[nodiscard]] const std::string& parameters() const { return parameters_; }

 private:
  MemberSpec spec_;
  Activation activation_;
  Precision precision_;
  std::string parameters_;
  std::optional<PackedEmbeddings> packed_;
};

/// Returns the network that `config` describes. `parameters` has network_bytes(config), or is
/// empty.
[[nodiscard]] MemberPtr make_mlp_member(const TrainingConfig& config, std::string parameters);

/// Infers the layer sizes from an MLP's tensors, in any order. Throws Error(kInvalidInput) if a
/// name is invalid, a tensor is missing, adjacent shapes do not match, or the network is too large.
[[nodiscard]] Topology topology_of(std::span<const Tensor> tensors);

}  // namespace gradmill::ml
