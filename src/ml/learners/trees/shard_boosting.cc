#include "ml/learners/trees/shard_boosting.h"

#include <algorithm>
#include <numeric>
#include <optional>
#include <utility>

#include "base/stop.h"
#include "ml/ensemble/fit_start.h"
#include "ml/ensemble/round_codec.h"
#include "ml/learners/trees/boosting_loss.h"
#include "ml/learners/trees/tree_grower.h"
#include "ml/learners/trees/tree_inputs.h"
#include "ml/learners/trees/tree_member.h"
#include "ml/numerics/random_draws.h"

namespace gradmill::ml {
namespace {

/// What a shard keeps between the rounds of a fit.
struct BoostingMemo {
  FoldRows rows;
  std::optional<ForestPrefix> applied{};   ///< The trees that the margins include.
  std::vector<double> training_margins{};  ///< [training rows, trees per round]
  std::vector<double> held_out_margins{};
  std::vector<std::uint32_t> growing{};  ///< The positions in `rows.training` that XGBoost sees.
  std::optional<TreeGrower> grower{};
};

/// Its arguments must outlive it.
class ShardBoosting {
 public:
  ShardBoosting(const TreeConfig& config,
                const SampleRows<float>& samples,
                std::uint32_t index,
                const TreeMessage& message,
                BoostingMemo& memo,
                const std::stop_token& stop)
      : config_(config),
        samples_(samples),
        index_(index),
        message_(message),
        memo_(memo),
        training_(memo.rows.training),
        stop_(stop),
        loss_(config, samples) {}

  TreeAnswer run() {
    answer_.rows = static_cast<double>(training_.size());
    answer_.weight = weight_of(training_);
    if (message_.round == 0) {
      answer_.bias = loss_.bias(training_);
      return std::move(answer_);
    }
    require_input(message_.bias.size() == width_ && !message_.prefixes.empty(), kMalformedRound);
    if (message_.predicted_values > 0) {
      answer_.held_out = held_out_sample(message_.predicted_values);
      return std::move(answer_);
    }
    const std::vector<std::uint16_t> leaves = apply_trees();
    if (message_.forest.nodes() > 0) {
      validate();
    }
    std::vector<double> margins = memo_.training_margins;
    if (message_.pending.nodes() > 0) {
      sum_leaves(leaves, margins);
    }
    if (message_.depth > 0 && index_ < growing_shards()) {
      grow(margins);
    }
    return std::move(answer_);
  }

 private:
  [[nodiscard]] std::uint32_t growing_shards() const {
    return std::min(message_.shards, kGrowingShardsMax);
  }

  [[nodiscard]] double weight_of(std::span<const std::uint32_t> rows) const {
    double weight = 0;
    for (const std::uint32_t row : rows) {
      weight += loss_.weight(row);
    }
    return weight;
  }

  [[nodiscard]] std::vector<double> biases(std::size_t rows) const {
    std::vector<double> margins(rows * width_);
    for (std::size_t n = 0; n < margins.size(); ++n) {
      margins[n] = message_.bias[n % width_];
    }
    return margins;
  }

  /// Returns the finished trees from the node `first` on.
  [[nodiscard]] PackedForest finished_trees(std::uint64_t first) const {
    const Forest& all = message_.forest;
    require_input(first <= all.nodes() && all.values.size() == all.nodes(), kMalformedRound);
    const auto offset = static_cast<std::ptrdiff_t>(first);
    const Forest rest = {{all.features.begin() + offset, all.features.end()},
                         {all.values.begin() + offset, all.values.end()}};
    require_input(rest.is_valid(inputs_), kMalformedRound);
    return {rest, width_};
  }

  /// Calls visit(first, count, inputs) for blocks of `rows` that fit in the cache.
  void for_each_block(std::span<const std::uint32_t> rows, const auto& visit) const {
    constexpr std::size_t kBlockRows = 512;
    for (std::size_t first = 0; first < rows.size(); first += kBlockRows) {
      throw_if_stopped(stop_);
      const auto block = rows.subspan(first, std::min(kBlockRows, rows.size() - first));
      visit(first, block.size(), tree_inputs(config_.inputs, samples_.compact(), block).data());
    }
  }

  void add_trees(const PackedForest& trees,
                 std::span<const std::uint32_t> rows,
                 std::vector<double>& margins) const {
    for_each_block(rows, [&](std::size_t first, std::size_t count, const float* inputs) {
      trees.add_to(inputs, count, inputs_, &margins[first * width_]);
    });
  }

  /// Brings the margins up to date. Returns the leaves of the pending trees, [trees, training
  /// rows].
  std::vector<std::uint16_t> apply_trees() {
    if (!memo_.applied || !std::ranges::contains(message_.prefixes, *memo_.applied)) {
      memo_.applied = ForestPrefix();
      memo_.training_margins = biases(training_.size());
      memo_.held_out_margins = biases(memo_.rows.held_out.size());
    }
    const PackedForest finished = finished_trees(memo_.applied->nodes);
    if (message_.pending.nodes() > 0) {
      check_batch(config_, message_.pending);
    }
    const PackedForest pending(message_.pending, 1);
    std::vector<std::uint16_t> leaves(message_.pending.trees() * training_.size());
    for_each_block(training_, [&](std::size_t first, std::size_t count, const float* inputs) {
      finished.add_to(inputs, count, inputs_, &memo_.training_margins[first * width_]);
      if (!leaves.empty()) {
        pending.find_leaves(inputs, count, inputs_, &leaves[first], training_.size());
      }
    });
    add_trees(finished, memo_.rows.held_out, memo_.held_out_margins);
    memo_.applied = message_.prefixes.back();
    return leaves;
  }

  /// Returns at most `values` outputs of the finished trees for held-out rows.
  [[nodiscard]] HeldOut held_out_sample(std::uint64_t values) const {
    const Problem& problem = config_.problem;
    const std::vector<std::uint32_t>& all = memo_.rows.held_out;
    HeldOut sample = held_out_truth(samples_, all, values / problem.outputs);
    std::vector<double> margins = biases(sample.rows.size());
    if (memo_.applied == message_.prefixes.back()) {
      for (std::size_t n = 0; n < sample.rows.size(); ++n) {
        const auto at =
            static_cast<std::size_t>(std::ranges::lower_bound(all, sample.rows[n]) - all.begin());
        std::copy_n(&memo_.held_out_margins[at * width_], width_, &margins[n * width_]);
      }
    } else {
      add_trees(finished_trees(0), sample.rows, margins);
    }
    sample.outputs.resize(sample.rows.size() * problem.outputs);
    for (std::size_t n = 0; n < sample.rows.size(); ++n) {
      write_tree_outputs(
          problem, config_.output, &margins[n * width_], &sample.outputs[n * problem.outputs]);
    }
    return sample;
  }

  void validate() {
    if (!training_.empty()) {
      // The training loss is only displayed, so some of the rows suffice.
      constexpr std::size_t kStride = 8;
      std::vector<std::uint32_t> rows;
      std::vector<double> margins;
      for (std::size_t n = 0; n < training_.size(); n += kStride) {
        rows.push_back(training_[n]);
        std::copy_n(&memo_.training_margins[n * width_], width_, std::back_inserter(margins));
      }
      answer_.training_loss = answer_.weight * loss_.evaluate(rows, margins.data()).loss;
    }
    const std::vector<std::uint32_t>& rows = memo_.rows.held_out;
    if (rows.empty()) {
      return;
    }
    const auto [loss, error] = loss_.evaluate(rows, memo_.held_out_margins.data());
    answer_.held_out_weight = weight_of(rows);
    answer_.held_out_loss = answer_.held_out_weight * loss;
    answer_.held_out_error = answer_.held_out_weight * error;
    if (message_.metric) {
      answer_.held_out = held_out_sample(CurveMetric::kValuesMax / message_.shards);
    }
  }

  /// Sums the derivatives in the leaves of the pending trees. The final values of a tree are not
  /// known before the next is summed, so `margins` get those that this shard alone would choose.
  void sum_leaves(std::span<const std::uint16_t> leaves, std::vector<double>& margins) {
    std::vector<std::size_t> roots;
    for_each_node(message_.pending, [&](const TreeNode& node) {
      if (node.number == 0) {
        roots.push_back(node.index);
      }
    });
    roots.push_back(message_.pending.nodes());
    const std::size_t rows = training_.size();
    std::vector<double> sums(2 * message_.pending.nodes());
    std::vector<double> steps(message_.pending.nodes());
    std::vector<float> gradients(margins.size());
    std::vector<float> hessians(margins.size());
    for (std::size_t tree = 0; tree + 1 < roots.size(); ++tree) {
      const std::size_t k = tree % width_;
      if (k == 0) {
        throw_if_stopped(stop_);
        loss_.differentiate(
            training_, margins.data(), message_.weight_scale, gradients.data(), hessians.data());
      }
      const std::span<const std::uint16_t> of_tree = leaves.subspan(tree * rows, rows);
      for (std::size_t n = 0; n < rows; ++n) {
        double* const of_leaf = &sums[2 * (roots[tree] + of_tree[n])];
        of_leaf[0] += gradients[n * width_ + k];
        of_leaf[1] += hessians[n * width_ + k];
      }
      for (std::size_t node = roots[tree]; node < roots[tree + 1]; ++node) {
        steps[node] = leaf_value(config_, sums[2 * node], sums[2 * node + 1]);
      }
      for (std::size_t n = 0; n < rows; ++n) {
        margins[n * width_ + k] += steps[roots[tree] + of_tree[n]];
      }
    }
    answer_.leaf_sums.assign(sums.begin(), sums.end());
  }

  /// Grows this shard's part of the next batch, given the margins of all its training rows.
  void grow(std::span<const double> all_margins) {
    const std::uint32_t batch = trees_per_batch(config_.problem);
    const std::uint32_t first = index_ * batch / growing_shards();
    const std::uint32_t end = (index_ + 1) * batch / growing_shards();
    if (training_.empty()) {  // A shard may consist of held-out groups.
      answer_.grown = {std::vector(end - first, Forest::kLeaf), std::vector<float>(end - first)};
      return;
    }
    if (!memo_.grower) {
      memo_.growing.resize(training_.size());
      std::iota(memo_.growing.begin(), memo_.growing.end(), 0U);
      keep_sample(memo_.growing, config_.rows_max, SplitMix64(config_.seed + index_));
    }
    std::vector<std::uint32_t> rows;
    std::vector<double> margins;
    for (const std::size_t n : memo_.growing) {
      rows.push_back(training_[n]);
      std::copy_n(&all_margins[n * width_], width_, std::back_inserter(margins));
    }
    if (!memo_.grower) {
      memo_.grower.emplace(config_, tree_inputs(config_.inputs, samples_.compact(), rows));
    }
    memo_.grower->restart(single_trees(),
                          SplitMix64(SplitMix64(config_.seed + message_.spec.fold).next() ^
                                     (std::uint64_t{message_.round} << 32U | index_))
                              .below(INT32_MAX));

    std::vector<float> gradients(margins.size());
    std::vector<float> hessians(margins.size());
    std::vector<float> tree_gradients(rows.size());
    std::vector<float> tree_hessians(rows.size());
    std::vector<float> earlier_sums(rows.size());
    for (std::uint32_t tree = first; tree < end; ++tree) {
      throw_if_stopped(stop_);
      const std::size_t k = tree % width_;
      if (k == 0 || tree == first) {
        loss_.differentiate(
            rows, margins.data(), message_.weight_scale, gradients.data(), hessians.data());
      }
      for (std::size_t n = 0; n < rows.size(); ++n) {
        tree_gradients[n] = gradients[n * width_ + k];
        tree_hessians[n] = hessians[n * width_ + k];
      }
      memo_.grower->grow(tree_gradients, tree_hessians);
      if (tree + 1 < end) {
        const std::span<const float> sums = memo_.grower->sums();
        for (std::size_t n = 0; n < rows.size(); ++n) {
          margins[n * width_ + k] += sums[n] - std::exchange(earlier_sums[n], sums[n]);
        }
      }
    }
    answer_.grown = memo_.grower->take_forest();
    for (std::size_t n = 0; n < answer_.grown.nodes(); ++n) {
      answer_.grown.values[n] =
          answer_.grown.features[n] == Forest::kLeaf ? 0 : answer_.grown.values[n];
    }
  }

  /// Each tree of this shard stands for one of every shard, so it takes a longer step.
  [[nodiscard]] TreeConfig single_trees() const {
    TreeConfig config = config_;
    config.problem = {.objective = Objective::kSquaredError, .outputs = 1};
    config.depth = std::min(message_.depth, config_.depth);
    config.learning_rate = std::min(0.5, config_.learning_rate * growing_shards());
    return config;
  }

  const TreeConfig& config_;
  const SampleRows<float>& samples_;
  const std::uint32_t index_;
  const TreeMessage& message_;
  BoostingMemo& memo_;
  const std::vector<std::uint32_t>& training_;
  const std::stop_token& stop_;
  const std::size_t width_ = trees_per_round(config_.problem);
  const std::uint32_t inputs_ = config_.inputs.dense_inputs();
  BoostingLoss loss_;
  TreeAnswer answer_;
};

}  // namespace

TreeAnswer boost_shard(const TreeConfig& config,
                       const SampleRows<float>& samples,
                       std::uint32_t index,
                       const TreeMessage& message,
                       ShardMemo& memo,
                       const std::stop_token& stop) {
  require_input(index < message.shards, kMalformedRound);
  auto kept = std::static_pointer_cast<BoostingMemo>(memo.take());
  if (kept == nullptr) {
    kept = std::make_shared<BoostingMemo>(
        BoostingMemo{split_fold(samples, message.spec, config.folds)});
  }
  TreeAnswer answer = ShardBoosting(config, samples, index, message, *kept, stop).run();
  if (message.predicted_values == 0) {
    memo.put(std::move(kept));
  }
  return answer;
}

std::uint64_t shard_memo_bytes(const TreeConfig& config, std::uint64_t rows, std::uint32_t index) {
  const std::uint64_t growing =
      index < kGrowingShardsMax ? std::min<std::uint64_t>(rows, config.rows_max) : 0;
  return 1 + rows * (sizeof(std::uint32_t) + sizeof(double) * trees_per_round(config.problem)) +
         growing * TreeGrower::bytes_per_row(config.inputs.dense_inputs());
}

void check_batch(const TreeConfig& config, const Forest& batch) {
  require_input(batch.is_valid(config.inputs.dense_inputs()) &&
                    batch.trees() == trees_per_batch(config.problem),
                kMalformedRound);
}

}  // namespace gradmill::ml
