#include "ml/learners/trees/boosting.h"

#include <algorithm>
#include <cmath>
#include <optional>

#include "base/checksum.h"
#include "ml/ensemble/byte_archive.h"
#include "ml/ensemble/fit_start.h"
#include "ml/learners/trees/boosting_loss.h"
#include "ml/learners/trees/tree_grower.h"
#include "ml/learners/trees/tree_inputs.h"
#include "ml/learners/trees/tree_member.h"
#include "ml/metrics/losses.h"
#include "ml/numerics/flush_subnormals.h"
#include "ml/numerics/random_draws.h"

namespace gradmill::ml {
namespace {

/// Rows with the inputs and the current predictions of the trees.
struct BoostedRows {
  std::vector<std::uint32_t> rows;
  std::vector<float> inputs{};    // [rows, inputs]
  std::vector<double> margins{};  // [rows, trees per round]

  void add(const PackedForest& trees) {
    constexpr std::size_t kCachedRows = 256;
    const std::size_t width = inputs.size() / rows.size();
    const std::size_t outputs = margins.size() / rows.size();
    for (std::size_t first = 0; first < rows.size(); first += kCachedRows) {
      const std::size_t count = std::min(kCachedRows, rows.size() - first);
      trees.add_to(&inputs[first * width], count, width, &margins[first * outputs]);
    }
  }
  void predict(const TreeParameters& model) {
    margins.clear();
    for (std::size_t n = 0; n < rows.size(); ++n) {
      margins.insert(margins.end(), model.bias.begin(), model.bias.end());
    }
    add(PackedForest(model.forest, model.bias.size()));
  }
};

/// One attempt at a fit. Its arguments must outlive it.
class Boosting {
 public:
  Boosting(const TreeConfig& config,
           const SampleRows<float>& samples,
           const FitRequest& request,
           const FitControl& control)
      : config_(config),
        samples_(samples),
        spec_(request.spec),
        metric_(request.metric),
        control_(control),
        loss_(config, samples) {}

  FitResult run(std::string_view checkpoint) {
    prepare_rows();
    model_.bias = loss_.bias(training_.rows);
    fingerprint_ = checksum(encode_fit_request({spec_, model_.encode()}));
    if (!checkpoint.empty()) {
      resume(checkpoint);
    }
    training_.predict(model_);
    held_out_.predict(model_);
    TreeGrower grower(config_, training_.inputs);
    while (step(grower)) {
      if (control_.yield.stop_requested()) {
        return {encode_checkpoint(), {}, std::move(progress_)};
      }
    }
    return {{}, final_result(), std::move(progress_)};
  }

 private:
  [[nodiscard]] SplitMix64 random_for(std::uint64_t round) const {
    return SplitMix64(SplitMix64(SplitMix64(config_.seed + spec_.fold).next() ^ round).next());
  }

  void prepare_rows() {
    auto [training, held_out] = split_fold(samples_, spec_, config_.folds);
    require_input(!training.empty() && !held_out.empty(),
                  "invalid ensemble task: it has no training rows or no held-out rows");
    keep_sample(training, config_.rows_max, random_for(0));
    training_ = expanded(std::move(training));
    truth_ = held_out_truth(samples_, held_out, kHeldOutValuesMax / config_.problem.outputs);
    held_out_ = expanded(truth_.rows);
    for (const std::uint32_t row : training_.rows) {
      weights_.add(loss_.weight(row));
    }
  }

  [[nodiscard]] BoostedRows expanded(std::vector<std::uint32_t> rows) const {
    std::vector<float> inputs = tree_inputs(config_.inputs, samples_.compact(), rows);
    return {std::move(rows), std::move(inputs)};
  }

  /// Grows the trees of the next step, unless the fit is cancelled.
  std::optional<Forest> grow_trees(TreeGrower& grower) {
    constexpr std::uint32_t kLevels = 1U << 16U;
    const std::size_t width = model_.bias.size();
    const double scale = 1 / weights_.value();  // The penalties assume a mean weight of 1.
    SplitMix64 random = random_for(1 + round_);
    grower.restart(config_, random.below(INT32_MAX));
    std::vector<double> margins = training_.margins;
    std::vector<float> gradients(margins.size());
    std::vector<float> hessians(margins.size());
    for (std::uint32_t round = 0; round < step_rounds_; ++round) {
      if (control_.stop.stop_requested()) {
        return std::nullopt;
      }
      if (round > 0) {
        std::ranges::transform(training_.margins, grower.sums(), margins.begin(), std::plus<>());
      }
      loss_.differentiate(training_.rows, margins.data(), scale, gradients.data(), hessians.data());
      for (std::size_t at = 0; at < margins.size(); at += width) {
        if (random.below(kLevels) >= config_.row_fraction * kLevels) {
          std::fill_n(&gradients[at], width, 0.0F);
          std::fill_n(&hessians[at], width, 0.0F);
        }
      }
      grower.grow(gradients, hessians);
    }
    return grower.take_forest();
  }

  /// Adds trees and validates them. Returns whether to take another step.
  bool step(TreeGrower& grower) {
    const std::optional<Forest> trees = grow_trees(grower);
    if (!trees || !trees->is_valid(config_.inputs.dense_inputs())) {
      return false;
    }
    const PackedForest packed(*trees, model_.bias.size());
    training_.add(packed);
    held_out_.add(packed);
    model_.forest.append(*trees);
    round_ += step_rounds_;
    const auto [loss, error] = loss_.evaluate(held_out_.rows, held_out_.margins.data());
    if (loss < best_.loss) {
      best_ = {round_, model_.forest.nodes(), loss};
    }
    report_progress(metric_of(config_.problem.objective, error, 1));
    return round_ < std::min(config_.rounds, best_.round + config_.patience) &&
           model_.forest.nodes() < config_.nodes_max;
  }

  [[nodiscard]] HeldOut held_out_predictions() const {
    const Problem& problem = config_.problem;
    HeldOut predictions = truth_;
    predictions.outputs.resize(held_out_.rows.size() * problem.outputs);
    for (std::size_t n = 0; n < held_out_.rows.size(); ++n) {
      write_tree_outputs(problem,
                         config_.output,
                         &held_out_.margins[n * model_.bias.size()],
                         &predictions.outputs[n * problem.outputs]);
    }
    return predictions;
  }

  void report_progress(double error) {
    constexpr std::uint32_t kPoints = 64;
    const std::uint32_t steps_per_point = config_.rounds / step_rounds_ / kPoints + 1;
    if ((round_ / step_rounds_ - 1) % steps_per_point == 0) {
      const double loss = loss_.evaluate(training_.rows, training_.margins.data()).loss;
      if (std::isfinite(loss) && std::isfinite(error)) {
        progress_.curve.push_back({round_, loss, error});
        if (metric_) {
          progress_.curve.back().score = metric_.score(held_out_predictions());
        }
      }
    }
    progress_.fraction = std::min(1.0, static_cast<double>(round_) / config_.rounds);
    if (control_.on_progress) {
      control_.on_progress(progress_);
    }
  }

  void serialize(auto& archive) {
    const auto fields = [&](auto&... values) { (archive.field(values), ...); };
    fields(round_, best_.round, best_.nodes, best_.loss);
    fields(model_.forest.features, model_.forest.values);
    archive.length(progress_.curve, kCurvePointsMax);
    for (EpochMetrics& point : progress_.curve) {
      fields(point.epoch, point.training_loss, point.validation_error, point.score);
    }
  }

  [[nodiscard]] std::string encode_checkpoint() {
    ArchiveWriter writer = {std::string(kCheckpointMagic)};
    writer.field(fingerprint_);
    serialize(writer);
    writer.field(checksum(writer.bytes));
    return std::move(writer.bytes);
  }

  void resume(std::string_view checkpoint) {
    ArchiveReader reader = {checkpoint};
    reader.require(is_intact_checkpoint(checkpoint));
    reader.take(1, kCheckpointMagic.size());
    require_input(reader.read<std::uint64_t>() == fingerprint_,
                  "the checkpoint belongs to another fit");
    serialize(reader);
    reader.require(round_ < config_.rounds && best_.nodes <= model_.forest.nodes());
    model_.check(config_.problem, config_.inputs);
  }

  [[nodiscard]] TrainingResult final_result() {
    TrainingResult result = {.delta = {},
                             .epochs = best_.round,
                             .steps = round_,
                             .loss = best_.loss * static_cast<double>(held_out_.rows.size()),
                             .cancelled = control_.stop.stop_requested()};
    if (best_.round == 0) {
      result.diverged = !result.cancelled;
      return result;
    }
    model_.forest.truncate(best_.nodes);
    model_.check(config_.problem, config_.inputs);  // A checkpoint may have chosen that size.
    held_out_.predict(model_);
    const std::string parameters = model_.encode();
    result.delta = encode_fit_record({spec_, best_.round, held_out_predictions(), parameters});
    return result;
  }

  struct BestStep {
    std::uint32_t round = 0;
    std::uint64_t nodes = 0;
    double loss = HUGE_VAL;
  };

  const TreeConfig& config_;
  const SampleRows<float>& samples_;
  const FitSpec& spec_;
  const CurveMetric metric_;
  const FitControl& control_;
  const std::uint32_t step_rounds_ = rounds_per_step(config_.problem);
  BoostingLoss loss_;
  BoostedRows training_;
  BoostedRows held_out_;
  HeldOut truth_;
  WeightedMean weights_;  // Of the training rows.
  std::uint64_t fingerprint_ = 0;
  TreeParameters model_;
  std::uint32_t round_ = 0;
  BestStep best_;
  FitProgress progress_;
};

}  // namespace

std::uint32_t rounds_per_step(const Problem& problem) {
  constexpr std::uint32_t kTreesPerStep = 64;
  return std::clamp(kTreesPerStep / trees_per_round(problem), 1U, 16U);
}

FitResult boost_trees(const TreeConfig& config,
                      const SampleRows<float>& samples,
                      const FitRequest& request,
                      std::string_view checkpoint,
                      const FitControl& control) {
  const FlushSubnormals mode;
  return Boosting(config, samples, request, control).run(checkpoint);
}

}  // namespace gradmill::ml
