// What the shards of an MLP's fit receive and return in a round.
#pragma once

#include <string>
#include <tuple>
#include <vector>

#include "ml/ensemble/fold_metrics.h"
#include "ml/ensemble/quantization.h"
#include "ml/ensemble/round_codec.h"
#include "ml/inputs/packed_embeddings.h"
#include "ml/learners/mlp/mlp_rounds.h"

namespace gradmill::ml {

/// The block width of RoundAnswer::layer_deltas. In embeddings, each row is a block.
inline constexpr std::size_t kLayerBlockWidth = 64;

/// The state of the layers' optimiser. First moments are left out, because a few steps restore
/// them.
template <class T>
struct RoundOptimizerState {
  /// In bfloat16. Empty before the first step, and without Adam.
  std::vector<std::uint16_t> second_moments{};
  std::vector<T> input_scales{};  ///< See InputScales::state(). Empty before the first step.
  double beta1_power = 1;
  double beta2_power = 1;

  auto fields() { return std::tie(second_moments, input_scales, beta1_power, beta2_power); }
};

template <class T>
struct RoundMessage {
  FitSpec spec{};
  RoundSchedule schedule{};
  CurveMetric metric{};
  /// Round 0 measures the relevance of the inputs. Rounds beyond the schedule do not train.
  std::uint32_t round = 0;
  bool validates = false;              ///< Whether to score these parameters on the held-out rows.
  std::uint64_t predicted_values = 0;  ///< If positive, the most held-out outputs to return.
  std::vector<T> layers{};
  RoundOptimizerState<T> optimizer{};
  Quantized<T> embeddings{};      ///< [rows, units of the first layer].
  std::vector<T> accumulators{};  ///< Adagrad's, [rows].
  std::vector<float> relevance{};

  [[nodiscard]] bool trains() const { return round >= 1 && round <= schedule.rounds; }
  auto fields() {
    return std::tuple_cat(std::tie(spec.candidate,
                                   spec.fold,
                                   schedule,
                                   metric,
                                   round,
                                   validates,
                                   predicted_values,
                                   layers,
                                   embeddings.scales,
                                   embeddings.codes,
                                   accumulators,
                                   relevance),
                          optimizer.fields());
  }
};

/// Only the members that the message asks for are set.
template <class T>
struct RoundAnswer {
  double weight = 0;  ///< Of the shard's training rows. If it is 0, only held-out rows were used.
  std::vector<float> relevance{};

  double training_loss = 0;  ///< The mean per row.
  Quantized<T> layer_deltas{};
  RoundOptimizerState<T> optimizer{};
  std::vector<std::uint32_t> touched{};  ///< The embedding rows that have changed.
  Quantized<T> embedding_deltas{};       ///< [touched, units of the first layer].
  std::vector<T> accumulator_deltas{};   ///< [touched].

  FoldMetrics metrics{};
  HeldOut held_out{};
  /// In the last round of a fit in slices, the whole message, for the slice that ends the fit.
  std::vector<char> whole_message{};

  auto fields() {
    return std::tuple_cat(std::tie(weight,
                                   relevance,
                                   training_loss,
                                   layer_deltas.scales,
                                   layer_deltas.codes,
                                   touched,
                                   embedding_deltas.scales,
                                   embedding_deltas.codes,
                                   accumulator_deltas,
                                   metrics,
                                   held_out.rows,
                                   held_out.truth,
                                   held_out.weights,
                                   held_out.outputs,
                                   whole_message),
                          optimizer.fields());
  }
};

/// Returns a member's flat parameters. Those of the last round have pruned embeddings.
template <class T>
[[nodiscard]] std::vector<T> flat_parameters(const TrainingConfig& rule,
                                             const RoundMessage<T>& message) {
  std::vector<T> flat = message.layers;
  const std::size_t embeddings = member_spec(rule).embedding_size();
  flat.resize(flat.size() + embeddings);
  message.embeddings.add_to(std::span(flat).last(embeddings), rule.topology.units[1]);
  if constexpr (std::is_same_v<T, float>) {
    if (message.predicted_values > 0) {
      prune_embeddings(rule, message.accumulators, flat);
    }
  }
  return flat;
}

}  // namespace gradmill::ml
