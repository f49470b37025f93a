// What a task does with its shard: everything that decides the bits of a delta besides the data.
#pragma once

#include <cstdint>

#include "ml/objective.h"
#include "ml/standardization.h"
#include "ml/topology.h"

namespace gradmill::ml {

/// The arithmetic of a job: its weights, deltas and kernels.
enum class Precision { kFloat, kDouble };

/// The function of the hidden units.
enum class Activation {
  kRelu,
  kTanh,
  kSigmoid,
  /// The course's Python program: identity forward, masked by (pre-activation >= 0) backward. For
  /// one hidden layer.
  kMlPy,
};

/// How a task moves its weights. Each task starts from a zero state.
enum class Optimizer {
  kGd,        ///< The course's: one step a pass over the shard, by the summed gradient.
  kSgd,       ///< A step a batch, by the mean gradient.
  kMomentum,  ///< kSgd with Nesterov momentum.
  kAdam,      ///< Adam with decoupled weight decay (Loshchilov and Hutter 2019).
};

/// The factor on eta over the whole job.
enum class Schedule {
  kConstant,
  kCosine,    ///< From 1 down to 0 along half a cosine.
  kOneCycle,  ///< Up from 1/25 to 1 over the first 30 %, down to 1e-4/25, both along half a cosine.
};

/// The training rule of one job. What its numbers may be is in hyperparameters.cc.
struct TrainingRule {
  Topology topology{};
  Objective objective = Objective::kCrossEntropy;
  Activation activation = Activation::kRelu;
  Precision precision = Precision::kFloat;
  Optimizer optimizer = Optimizer::kGd;
  double eta = 0;                     ///< Step: per summed gradient for kGd, else per mean.
  std::uint32_t epochs = 0;           ///< Passes over the shard a round; 0 where steps are given.
  std::uint32_t steps_per_round = 0;  ///< Steps a round instead of epochs; 0 where epochs are.
  std::uint32_t batch_size = 0;       ///< Rows of a step; 0 for kGd, which takes them all.
  double momentum = 0.9;
  double weight_decay = 0;     ///< Decoupled, on weights and not on biases.
  double label_smoothing = 0;  ///< s: the target is (1 - s) onehot + s / classes.
  double dropout = 0;  ///< Share of the hidden units that a step leaves out, anew for each row.
  Schedule schedule = Schedule::kConstant;
  double min_loss_change = 0.2;       ///< kGd: when a task stops early; see full_batch.h.
  std::uint64_t seed = 1;             ///< Of the initial weights and the order of rows.
  Standardization standardization{};  ///< Of the columns; none by default.
  /// Networks of an ensemble, each trained once, without its fold of the rows; 0: one network,
  /// trained in rounds.
  std::uint32_t members = 0;
  /// eta is the step of biases, and of a layer with so many inputs; one with n takes sqrt(this / n)
  /// of it, so that one eta suits 4 inputs and 500 (Holzmueller et al. 2024). 0: all take eta.
  std::uint32_t eta_inputs = 0;
  double dropout_fade = 0;  ///< The last share of the job, in which dropout falls to 0 by a cosine.
  std::uint32_t search = 0;  ///< Candidates among which an ensemble chooses its members: search.h.
  /// Members begin with larger weights for the features that are no bins: this share of those in a
  /// network without bins. So they learn the trend of a column before its steps. 0: all are alike.
  double smooth_start = 0;

  friend bool operator==(const TrainingRule&, const TrainingRule&) = default;
};

/// Caps of a task's length: passes, steps, rows of a step.
inline constexpr std::uint32_t kEpochsMax = 1'000'000'000;
inline constexpr std::uint32_t kStepsMax = 1'000'000'000;
inline constexpr std::uint32_t kBatchMax = 1'000'000'000;
/// Cap of the networks of a model.
inline constexpr std::uint32_t kMembersMax = 64;
inline constexpr std::uint32_t kCandidatesMax = 1024;
/// Candidates of a search that are trained on all folds.
inline constexpr std::uint32_t kFinalists = 3;

/// Where in its job a task is. Rounds count from 1.
struct TaskPosition {
  std::uint32_t round = 1;
  std::uint32_t rounds = 1;
  std::uint32_t shard = 0;
};

/// Bytes of one parameter.
[[nodiscard]] constexpr std::uint32_t element_bytes(Precision precision) {
  return precision == Precision::kFloat ? 4 : 8;
}

/// Bytes of the parameters of one network.
[[nodiscard]] inline std::uint64_t network_bytes(const TrainingRule& rule) {
  return parameter_count(rule.topology) * element_bytes(rule.precision);
}

/// Networks of a job. Its weights are their parameters, one network after the other.
[[nodiscard]] inline std::uint32_t network_count(const TrainingRule& rule) {
  return rule.members == 0 ? 1 : rule.members * (rule.search == 0 ? 1 : kFinalists);
}

[[nodiscard]] inline std::uint64_t weight_bytes(const TrainingRule& rule) {
  return network_count(rule) * network_bytes(rule);
}

}  // namespace gradmill::ml
