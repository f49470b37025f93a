#include "ml/learners/trees/tree_rounds.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/checksum.h"
#include "ml/ensemble/round_codec.h"
#include "ml/learners/trees/shard_boosting.h"
#include "ml/learners/trees/tree_member.h"
#include "ml/metrics/losses.h"
#include "ml/numerics/flush_subnormals.h"
#include "ml/training/samples.h"

namespace gradmill::ml {
namespace {

constexpr std::uint32_t kFirstDepth = 6;
/// The relative gains in validation loss per batch below which trees get deeper, and the fit ends.
constexpr double kGainToDeepen = 4e-3;
constexpr double kGainToContinue = 5e-4;

/// The validation of the forest after a batch.
struct BatchScore {
  double training_loss = 0;
  double loss = 0;
  double error = 0;
  double score = NAN;  ///< See CurveMetric.
};

/// The part of a fit's state that the shards do not need.
struct BoostingHistory {
  std::vector<BatchScore> batches{};
  double held_out_rows = 0;

  auto fields() { return std::tie(batches, held_out_rows); }

  /// Returns the index of the best batch before `end`.
  [[nodiscard]] std::size_t best(std::size_t end) const {
    const auto first = std::span(batches).first(end);
    return static_cast<std::size_t>(std::ranges::min_element(first, {}, &BatchScore::loss) -
                                    first.begin());
  }
  /// Returns the relative gain per batch over the last `count` batches, or 1 if there are too few.
  [[nodiscard]] double recent_gain(std::size_t count) const {
    if (batches.size() <= count) {
      return 1;
    }
    const double before = batches[best(batches.size() - count)].loss;
    const double gain = before - batches[best(batches.size())].loss;
    return gain > 0 ? gain / std::abs(before) / static_cast<double>(count) : 0;
  }
};

/// Sets the values of the leaves from the `sums` of their gradients and Hessians, [nodes, 2].
///
/// As in XGBoost, a split on a monotone input bounds the values on either side by the mean of its
/// children's values. `trees` must be complete.
void set_leaf_values(const TreeConfig& config, std::vector<double> sums, Forest& trees) {
  std::vector<std::size_t> first_child(trees.nodes());  // 0 for a leaf.
  for_each_node(trees, [&](const TreeNode& node) {
    first_child[node.index] =
        node.first_child == 0 ? 0 : node.index - node.number + node.first_child;
  });
  for (std::size_t n = trees.nodes(); n-- > 0;) {
    for (std::size_t k = 0; k < 2 && first_child[n] > 0; ++k) {
      sums[2 * n + k] = sums.at(2 * first_child[n] + k) + sums.at(2 * first_child[n] + 2 + k);
    }
  }
  std::vector<double> lowest(trees.nodes(), -HUGE_VAL);
  std::vector<double> highest(trees.nodes(), HUGE_VAL);
  const auto value_of = [&](std::size_t n) {
    return std::clamp(leaf_value(config, sums[2 * n], sums[2 * n + 1]), lowest[n], highest[n]);
  };
  for (std::size_t n = 0; n < trees.nodes(); ++n) {
    const std::size_t left = first_child[n];
    if (left == 0) {
      trees.values[n] = static_cast<float>(value_of(n));
      continue;
    }
    lowest[left] = lowest[left + 1] = lowest[n];
    highest[left] = highest[left + 1] = highest[n];
    if (const int direction = config.direction_of(trees.features[n]); direction != 0) {
      const double middle = (value_of(left) + value_of(left + 1)) / 2;
      highest[direction > 0 ? left : left + 1] = lowest[direction > 0 ? left + 1 : left] = middle;
    }
  }
}

/// Merges the answers of one round.
class TreeMerge {
 public:
  TreeMerge(const TreeConfig& config,
            std::span<const Blob> state,
            std::span<const std::string_view> answers)
      : config_(config) {
    require_input(state.size() == 2, kMalformedRound);
    message_ = decode_fields<TreeMessage>(*state[0].bytes);
    history_ = decode_fields<BoostingHistory>(*state[1].bytes);
    for (const std::string_view answer : answers) {
      weight_ += answers_.emplace_back(decode_fields<TreeAnswer>(answer)).weight;
    }
  }

  RoundState run() {
    if (message_.predicted_values > 0) {
      finish();
    } else if (message_.round == 0) {
      initialize();
    } else {
      advance();
    }
    ++message_.round;
    next_.blobs = {round_blob(encode_fields(message_)), round_blob(encode_fields(history_))};
    report_progress();
    return std::move(next_);
  }

 private:
  [[nodiscard]] std::uint32_t rounds_in(std::size_t batches) const {
    return static_cast<std::uint32_t>(batches) * trees_per_batch(config_.problem) /
           trees_per_round(config_.problem);
  }

  void initialize() {
    require_input(weight_ > 0, "a fit has no training rows");
    std::vector<double> bias(trees_per_round(config_.problem));
    double rows = 0;
    for (const TreeAnswer& answer : answers_) {
      rows += answer.rows;
      for (std::size_t k = 0; k < std::min(bias.size(), answer.bias.size()); ++k) {
        bias[k] += answer.weight / weight_ * answer.bias[k];
      }
    }
    message_.bias.assign(bias.begin(), bias.end());
    message_.weight_scale = rows / weight_;  // The penalties assume a mean weight of 1.
    message_.prefixes = {{0, checksum(bytes_from<float>(message_.bias))}};
    message_.depth = std::min(kFirstDepth, config_.depth);
  }

  /// A batch is grown in one round, gets its values in the next, and is validated in the third.
  void advance() {
    const std::uint32_t patience = (config_.patience + rounds_in(1) - 1) / rounds_in(1);
    if (message_.forest.nodes() > 0 &&
        (!validate() || history_.recent_gain(patience) < kGainToContinue ||
         message_.pending.nodes() == 0)) {
      request_predictions();
      return;
    }
    if (message_.pending.nodes() > 0 && !add_pending_trees()) {
      request_predictions();
      return;
    }
    message_.pending = {};
    for (const TreeAnswer& answer : answers_) {
      message_.pending.append(answer.grown);
    }
    if (message_.pending.nodes() > 0) {
      check_batch(config_, message_.pending);
    }
    const bool is_full = rounds_in(message_.prefixes.size()) >= config_.rounds ||
                         message_.forest.nodes() + message_.pending.nodes() >= config_.nodes_max;
    const std::uint32_t deeper = history_.recent_gain(1) < kGainToDeepen ? 1 : 0;
    message_.depth =
        is_full || message_.depth == 0 ? 0 : std::min(config_.depth, message_.depth + deeper);
    require_input(message_.forest.nodes() + message_.pending.nodes() > 0, kMalformedRound);
  }

  /// Records the losses of the finished trees. Returns false if they are not finite.
  bool validate() {
    BatchScore batch;
    HeldOut sample;
    double weight = 0;
    for (const TreeAnswer& answer : answers_) {
      weight += answer.held_out_weight;
      batch.training_loss += answer.training_loss / weight_;
      batch.loss += answer.held_out_loss;
      batch.error += answer.held_out_error;
      sample.append(answer.held_out);
    }
    require_input(weight > 0, "a fit has no held-out rows");
    batch.loss /= weight;
    batch.error = metric_of(config_.problem.objective, batch.error / weight, 1);
    batch.score = message_.metric.score(std::move(sample)).value_or(NAN);
    if (!std::isfinite(batch.loss)) {
      return false;
    }
    history_.batches.push_back(batch);
    history_.held_out_rows = weight * message_.weight_scale;
    return true;
  }

  /// Returns false if a value is not finite.
  bool add_pending_trees() {
    Forest& batch = message_.pending;
    std::vector<double> sums(2 * batch.nodes());
    for (const TreeAnswer& answer : answers_) {
      require_input(answer.leaf_sums.size() == sums.size(), kMalformedRound);
      std::ranges::transform(sums, answer.leaf_sums, sums.begin(), std::plus());
    }
    set_leaf_values(config_, std::move(sums), batch);
    if (!batch.is_valid(config_.inputs.dense_inputs())) {
      return false;
    }
    message_.forest.append(batch);
    require_input(!message_.prefixes.empty(), kMalformedRound);
    ArchiveWriter chained;
    chained.field(message_.prefixes.back().checksum);
    chained.field(batch.features);
    chained.field(batch.values);
    message_.prefixes.push_back({message_.forest.nodes(), checksum(chained.bytes)});
    return true;
  }

  void request_predictions() {
    if (history_.batches.empty()) {
      next_.result.emplace().diverged = true;
      return;
    }
    const std::size_t batches = 1 + history_.best(history_.batches.size());
    require_input(batches < message_.prefixes.size() &&
                      message_.prefixes[batches].nodes <= message_.forest.nodes(),
                  kMalformedRound);
    message_.prefixes.resize(1 + batches);
    message_.forest.truncate(message_.prefixes.back().nodes);
    message_.pending = {};
    message_.depth = 0;
    message_.predicted_values =
        std::max<std::uint64_t>(config_.problem.outputs, kHeldOutValuesMax / answers_.size());
  }

  void finish() {
    require_input(!history_.batches.empty(), kMalformedRound);
    const std::size_t best = history_.best(history_.batches.size());
    FitRecord record = {.spec = message_.spec, .best_epoch = rounds_in(best + 1)};
    for (std::size_t shard = 0; shard < answers_.size(); ++shard) {
      append_shard_rows(
          std::move(answers_[shard].held_out), shard, answers_.size(), record.held_out);
    }
    const std::string parameters =
        TreeParameters{message_.bias, {}, std::exchange(message_.forest, {})}.encode();
    record.parameters = parameters;
    next_.result = {.delta = encode_fit_record(record),
                    .epochs = record.best_epoch,
                    .steps = rounds_in(history_.batches.size()),
                    .loss = history_.batches[best].loss * history_.held_out_rows};
  }

  void report_progress() {
    constexpr double kTypicalRounds = 24;
    // Validation may end a fit at any round, so the fraction is an estimate.
    const double of_limit =
        static_cast<double>(rounds_in(history_.batches.size())) / config_.rounds;
    next_.progress.fraction =
        std::max(message_.round / (message_.round + kTypicalRounds / 2), std::min(0.99, of_limit));
    const std::size_t stride = history_.batches.size() / kCurvePointsMax + 1;
    for (std::size_t n = 0; n < history_.batches.size(); n += stride) {
      if (const BatchScore& batch = history_.batches[n];
          std::isfinite(batch.training_loss) && std::isfinite(batch.error)) {
        next_.progress.curve.push_back({rounds_in(n + 1), batch.training_loss, batch.error});
        if (std::isfinite(batch.score)) {
          next_.progress.curve.back().score = batch.score;
        }
      }
    }
  }

  const TreeConfig& config_;
  TreeMessage message_;
  BoostingHistory history_;
  std::vector<TreeAnswer> answers_;
  double weight_ = 0;  // Of all training rows.
  RoundState next_;
};

class TreesInRounds final : public FitInRounds {
 public:
  explicit TreesInRounds(TreeConfig config) : config_(std::move(config)) {}

  [[nodiscard]] RoundState start(const FitRequest& request,
                                 std::span<const std::uint64_t> shard_rows) const override {
    require_input(request.start.empty(), kMalformedRound);
    TreeMessage message = {
        request.spec, request.metric, static_cast<std::uint32_t>(shard_rows.size())};
    BoostingHistory history;
    return {{round_blob(encode_fields(message)), round_blob(encode_fields(history))}};
  }

  [[nodiscard]] std::uint64_t memo_bytes(std::uint64_t rows, std::uint32_t shard) const override {
    return shard_memo_bytes(config_, rows, shard);
  }

  [[nodiscard]] std::string run(const ShardOfFit& shard,
                                std::string_view message,
                                const FitControl& control) const override {
    const FlushSubnormals mode;
    const auto& samples =
        std::get<SampleRows<float>>(static_cast<const Samples*>(shard.data.rows.get())->layout);
    TreeAnswer answer = boost_shard(config_,
                                    samples,
                                    shard.index,
                                    decode_fields<TreeMessage>(message),
                                    shard.memo,
                                    control.stop);
    return encode_fields(answer);
  }

  [[nodiscard]] RoundState merge(std::span<const Blob> state,
                                 std::span<const std::string_view> answers,
                                 double /*seconds*/) const override {
    const FlushSubnormals mode;
    return TreeMerge(config_, state, answers).run();
  }

  [[nodiscard]] std::uint64_t answer_bytes_max() const override {
    const std::uint64_t nodes = std::uint64_t{trees_per_batch(config_.problem)}
                                << (config_.depth + 1);
    return 1024 + sizeof(float) * (4 * nodes + config_.problem.outputs) +
           sizeof(double) * 3 * (kHeldOutValuesMax + config_.problem.outputs);
  }

 private:
  const TreeConfig config_;
};

}  // namespace

std::shared_ptr<const FitInRounds> trees_in_rounds(const TreeConfig& config) {
  return std::make_shared<const TreesInRounds>(config);
}

}  // namespace gradmill::ml
