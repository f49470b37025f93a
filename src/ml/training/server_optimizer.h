// Federated averaging: the coordinator combines a round's parameter updates (deltas) into the
// weights for the next round.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "ml/training_config.h"

namespace gradmill::ml {

/// The optimiser that the coordinator uses to apply the averaged parameter update (delta).
enum class ServerOptimizer {
  kAverage,   ///< FedAvg: w += learning_rate * delta.
  kMomentum,  ///< FedAvgM: v = momentum * v + delta; w += learning_rate * v.
};

/// The configuration of the coordinator's optimiser for one job.
struct ServerRule {
  ServerOptimizer optimizer = ServerOptimizer::kAverage;
  double learning_rate = 1;  ///< The server learning rate; must be positive.
  /// The server optimiser's momentum coefficient, in [0, 1); 0 for plain federated averaging.
  double momentum = 0;
};

/// The state of the coordinator's optimiser between rounds. An empty vector means all zeros.
struct ServerState {
  std::vector<double> velocity;  ///< Per parameter, for FedAvgM.
};

/// The parameter update from one shard, with its weight in the average.
struct WeightedDelta {
  /// A shard's parameter update, as one little-endian value per parameter.
  std::string_view delta;
  /// The shard's row count, which weights its update in federated averaging; at least 1.
  std::uint64_t rows = 0;
};

/// Averages the shards' parameter updates `deltas`, applies the server optimiser, updates `state`
/// and returns the new weights.
///
/// The average is weighted by row count and summed in the given order. All arithmetic is in double
/// precision, with one final rounding to `precision`. Every delta must have the same
/// length as `weights`.
[[nodiscard]] std::string server_step(std::string_view weights,
                                      std::span<const WeightedDelta> deltas,
                                      Precision precision,
                                      const ServerRule& rule,
                                      ServerState& state);

/// Returns the sum of the deltas times their rows, as little-endian doubles. The sums of
/// consecutive slices of the deltas can be concatenated, and given to ServerStep.
[[nodiscard]] std::string weighted_sum(std::span<const WeightedDelta> deltas, Precision precision);

/// Averages the shards' parameter updates and applies them to the model weights in small chunks, so
/// that the caller can do other work in between. The result is bit-identical to that of
/// server_step(). Not thread-safe.
class ServerStep {
 public:
  /// Prepares to average the parameter updates `deltas` and apply them to `weights`. The optimiser
  /// state `before` is not modified. `before` and the data behind `weights` and `deltas` must
  /// outlive this object.
  ServerStep(std::string_view weights,
             std::vector<WeightedDelta> deltas,
             Precision precision,
             const ServerRule& rule,
             const ServerState& before);

  /// The same for the weighted_sum() of the deltas, with the sum of their rows.
  ServerStep(std::string_view weights,
             WeightedDelta sum,
             Precision precision,
             const ServerRule& rule,
             const ServerState& before);

  /// Applies the averaged parameter update to the next chunk of model weights, which takes about a
  /// millisecond. Returns the chunk's bytes, valid until the next call, or an empty view when all
  /// weights have been updated.
  [[nodiscard]] std::string_view advance();
  /// Moves out the updated model weights. Call only after advance() has processed all weights.
  [[nodiscard]] std::string take_weights() { return std::move(next_); }
  /// Moves out the updated optimiser state. Call only after advance() has processed all weights.
  [[nodiscard]] ServerState take_state() { return std::move(after_); }

 private:
  template <class T>
  void make(std::size_t first, std::size_t last);
  std::string_view weights_;
  std::vector<WeightedDelta> deltas_;
  Precision precision_;
  ServerRule rule_;
  const ServerState& before_;
  double rows_ = 0;
  std::string_view sum_;  // Replaces `deltas_`.
  // The weights and optimiser state computed so far.
  std::string next_;
  ServerState after_;
};

/// Returns whether every little-endian floating-point value in `elements` is finite.
[[nodiscard]] bool all_finite(std::string_view elements, Precision precision);

}  // namespace gradmill::ml
