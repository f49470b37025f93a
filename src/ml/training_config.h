// The training configuration: everything besides the data that determines a task's result.
#pragma once

#include <cstdint>

#include "ml/member_spec.h"
#include "ml/objective.h"
#include "ml/standardization.h"
#include "ml/topology.h"

namespace gradmill::ml {

/// The floating-point type of a job's weights, updates and arithmetic.
enum class Precision { kFloat, kDouble };

/// The activation function of the hidden layers.
enum class Activation {
  kRelu,
  kTanh,
  kSigmoid,
  /// Reproduces the original Python implementation: the identity in the forward pass, but
  /// ReLU's derivative in the backward pass. Intended for networks with one hidden layer.
  kMlPy,
};

/// The optimiser used within a training task. Its state is reset at the start of each task.
enum class Optimizer {
  kGd,        ///< Full-batch gradient descent: one step per epoch along the summed gradient.
  kSgd,       ///< Stochastic gradient descent: one step per mini-batch along the mean gradient.
  kMomentum,  ///< Stochastic gradient descent with Nesterov momentum.
  kAdam,      ///< Adam with decoupled weight decay (Loshchilov and Hutter 2019).
};

/// The learning rate schedule: a multiplier that varies over the whole job.
enum class Schedule {
  kConstant,
  kCosine,  ///< Cosine annealing of the learning rate multiplier from 1 to 0.
  /// One-cycle schedule: the learning rate multiplier rises from 1/25 to 1 over the first 30 % of
  /// training and then falls to 1e-4/25, both along cosine curves.
  kOneCycle,
};

/// The architecture and hyperparameters of a training job. hyperparameters.cc has the valid ranges.
struct TrainingConfig {
  Topology topology{};
  Objective objective = Objective::kCrossEntropy;
  Activation activation = Activation::kRelu;
  Precision precision = Precision::kFloat;
  Optimizer optimizer = Optimizer::kGd;
  /// The learning rate. It multiplies the summed gradient in full-batch gradient descent, and the
  /// mean gradient otherwise.
  double learning_rate = 0;
  std::uint32_t epochs = 0;           ///< Epochs per round; 0 if steps_per_round is set.
  std::uint32_t steps_per_round = 0;  ///< Optimiser steps per round; 0 if epochs is set.
  std::uint32_t batch_size = 0;       ///< Rows per mini-batch; 0 for full-batch gradient descent.
  double momentum = 0.9;
  double weight_decay = 0;  ///< Decoupled weight decay; not applied to biases.
  /// The label smoothing s: the target distribution is (1 - s) * one_hot + s / classes.
  double label_smoothing = 0;
  double dropout = 0;  ///< The probability of dropping a hidden unit, per row and step.
  Schedule schedule = Schedule::kConstant;
  double min_loss_change = 0.2;       ///< Convergence tolerance of full-batch gradient descent.
  std::uint64_t seed = 1;             ///< Seeds weight initialisation, shuffling and dropout.
  Standardization standardization{};  ///< Scaling of features and targets; none by default.
  /// The number of ensemble members, each of which holds out one cross-validation fold. If 0, a
  /// single network is trained in rounds of federated averaging.
  std::uint32_t members = 0;
  /// The reference fan-in for per-layer learning rates (Holzmueller et al. 2024). The learning rate
  /// of weights with fan-in n is multiplied by sqrt(this value / n), so that one setting suits both
  /// narrow and wide layers. Biases are not affected. 0 disables the scaling.
  std::uint32_t learning_rate_fan_in = 0;
  double dropout_fade = 0;  ///< The final fraction of training over which dropout anneals to 0.
  /// Scales up an ensemble member's initial weights for all input features except piecewise-linear
  /// bins, so that the network learns a column's overall trend before its detail. A value of 1
  /// makes those weights as large as in a network without bins; 0 leaves them unchanged.
  double smooth_start = 0;
  /// Expands compact rows to the network's inputs. If not empty, it needs a mini-batch optimiser,
  /// and `standardization` applies only to the targets.
  InputLayout inputs{};
  OutputTransform output{};
  double embedding_rate = 0;  ///< The Adagrad learning rate of the embeddings.
  /// The initial value of Adagrad's accumulators. If it is large, rare ids take small steps.
  double embedding_damping = 0;
  /// If positive, a member keeps at most this many embeddings, in 8 bits; see packed_embeddings.h.
  std::uint32_t embeddings_kept = 0;
  double category_dropout = 0;  ///< The probability of treating an embedded category as unknown.
  double text_dropout = 0;      ///< The probability of dropping a term of a text.
  // The next three need `inputs` and Adam; see input_scales.h and input_relevance.h.
  double input_scale_rate = 0;  ///< The learning rate of the inputs' scales.
  double input_l1 = 0;          ///< The L1 shrinkage of the first layer, relative to its step size.
  double relevance_power = 0;   ///< A member scales each input by its relevance to this power.
  double output_init_scale = 0;  ///< Multiplies the last layer's initial weights, unless it is 0.
  /// The highest initial frequency of periodic embeddings, in cycles per standard deviation.
  double frequency_max = 3;

  friend bool operator==(const TrainingConfig&, const TrainingConfig&) = default;
};

/// Upper limits on epochs per round, steps per round and batch size.
inline constexpr std::uint32_t kEpochsMax = 1'000'000'000;
inline constexpr std::uint32_t kStepsMax = 1'000'000'000;
inline constexpr std::uint32_t kBatchMax = 1'000'000'000;
/// The upper limit on the number of ensemble members.
inline constexpr std::uint32_t kMembersMax = 64;

/// Identifies a task within its job: its one-based round, the total rounds, and its shard index.
struct TaskPosition {
  std::uint32_t round = 1;
  std::uint32_t rounds = 1;
  std::uint32_t shard = 0;
};

/// Returns the size of one parameter in bytes.
[[nodiscard]] constexpr std::uint32_t element_bytes(Precision precision) {
  return precision == Precision::kFloat ? 4 : 8;
}

/// Describes the network that `rule` trains.
[[nodiscard]] inline MemberSpec member_spec(const TrainingConfig& rule) {
  return {.topology = rule.topology, .inputs = rule.inputs, .output = rule.output};
}

/// Returns the number of feature values in a row of a shard.
[[nodiscard]] inline std::uint32_t row_width(const TrainingConfig& rule) {
  return rule.inputs.empty() ? rule.topology.features() : rule.inputs.row_width();
}

/// Returns the size of one network's parameters in bytes.
[[nodiscard]] inline std::uint64_t network_bytes(const TrainingConfig& rule) {
  return member_spec(rule).parameter_size() * element_bytes(rule.precision);
}

/// Returns the number of networks that `rule` trains: 1, or one per fold.
[[nodiscard]] inline std::uint32_t network_count(const TrainingConfig& rule) {
  return rule.members == 0 ? 1 : rule.members;
}

/// Returns a copy of `rule` with a distinct random seed for the given ensemble member.
[[nodiscard]] inline TrainingConfig member_rule(TrainingConfig rule, std::uint32_t member) {
  rule.seed += member;
  return rule;
}

/// Returns the size in bytes of the concatenated parameters of network_count() networks.
[[nodiscard]] inline std::uint64_t weight_bytes(const TrainingConfig& rule) {
  return network_count(rule) * network_bytes(rule);
}

}  // namespace gradmill::ml
