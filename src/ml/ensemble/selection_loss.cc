#include "ml/ensemble/selection_loss.h"

#include <algorithm>
#include <cmath>
#include <numeric>

#include "ml/ensemble/decision_tuning.h"
#include "ml/metrics/class_totals.h"
#include "ml/metrics/losses.h"
#include "ml/metrics/metric.h"
#include "ml/metrics/roc_auc.h"

namespace gradmill::ml {
namespace {

/// For kLog, `predicted` is the probability of the true class.
double loss_of_row(RowLoss loss, double truth, double predicted) {
  const double error = std::abs(predicted - truth);
  switch (loss) {
    case RowLoss::kLog:
      return log_loss(predicted);
    case RowLoss::kSquared:
      return error * error;
    case RowLoss::kSquaredLog:
      return squared_log_error(truth, predicted);
    case RowLoss::kRelative:
      return truth == 0 ? 0 : error / std::abs(truth);
    case RowLoss::kSymmetric:
      return truth == 0 ? 0 : error / (std::abs(truth) + std::abs(predicted));
    case RowLoss::kAbsolute:
      break;
  }
  return error;
}

BlockLosses mean_row_loss(const HeldOut& rows, RowLoss loss, std::span<const double> terms) {
  const std::size_t per_row = terms.size() / std::max<std::size_t>(rows.rows.size(), 1);
  BlockLosses losses;
  double total_weight = 0;
  for (std::size_t row = 0; row < rows.rows.size(); ++row) {
    const double weight = rows.weight(row);
    for (std::size_t n = row * per_row; n < (row + 1) * per_row; ++n) {
      losses.parts[row % BlockLosses::kBlocks] +=
          weight * loss_of_row(loss, rows.truth[n], terms[n]);
      total_weight += weight;
    }
  }
  for (double& part : losses.parts) {
    part = total_weight > 0 ? part / total_weight : 0;
  }
  return losses;
}

/// Computes a classification metric on each of several stratified blocks of rows.
class BlockScorer {
 public:
  BlockScorer(std::span<const HeldOut> models, const SelectionGoal& goal)
      : rows_(models.front()),
        metric_(metric_by_name(goal.metric, Objective::kCrossEntropy)),
        classes_(rows_.outputs.size() / std::max<std::size_t>(rows_.truth.size(), 1)),
        decision_{goal.positive_class} {
    std::vector<std::size_t> seen(classes_);
    for (std::size_t row = 0; row < rows_.truth.size(); ++row) {
      blocks_[seen[label(row)]++ % blocks_.size()].push_back(row);
    }
    if (metric_.tunes_decision) {  // The models are calibrated, so one decision suits every blend.
      HeldOut sum = rows_;
      for (const HeldOut& model : models.subspan(1)) {
        std::ranges::transform(sum.outputs, model.outputs, sum.outputs.begin(), std::plus<>());
      }
      decision_ = tune_decision(sum, metric_.name, goal.positive_class);
    }
  }

  BlockLosses operator()(std::span<const double> probabilities) const {
    const bool ranks = metric_.name == "auc" || metric_.name == "average_precision";
    BlockLosses losses;
    std::ranges::transform(blocks_, losses.parts.begin(), [&](const Block& block) {
      const double score =
          ranks ? ranking_score(block, probabilities) : decision_score(block, probabilities);
      return std::isnan(score) ? 0 : -score / BlockLosses::kBlocks;
    });
    return losses;
  }

 private:
  using Block = std::vector<std::size_t>;

  [[nodiscard]] std::uint32_t label(std::size_t row) const {
    return static_cast<std::uint32_t>(rows_.truth[row]);
  }

  [[nodiscard]] double decision_score(const Block& block,
                                      std::span<const double> probabilities) const {
    std::vector<ClassTotals> totals(classes_);
    for (const std::size_t row : block) {
      const std::uint32_t predicted =
          decision_.choose(probabilities.subspan(row * classes_, classes_));
      count_prediction(totals, label(row), predicted, rows_.weight(row));
    }
    return class_score(metric_.name, totals, decision_.positive_class);
  }

  [[nodiscard]] double ranking_score(const Block& block,
                                     std::span<const double> probabilities) const {
    WeightedMean mean;
    for (std::uint32_t k = 0; k < classes_; ++k) {
      if (classes_ == 2 && k != decision_.positive_class) {
        continue;
      }
      RocAuc ranking;
      for (const std::size_t row : block) {
        const auto score = static_cast<float>(probabilities[row * classes_ + k]);
        const auto weight = static_cast<float>(rows_.weight(row));
        label(row) == k ? ranking.add_positive(score, weight) : ranking.add_negative(score, weight);
      }
      if (const auto area = metric_.name == "auc" ? ranking.value() : ranking.average_precision()) {
        mean.add(*area);
      }
    }
    return mean.value();
  }

  const HeldOut& rows_;
  Metric metric_;
  std::size_t classes_;
  Decision decision_;
  std::array<Block, BlockLosses::kBlocks> blocks_;
};

std::vector<double> true_class_probabilities(const HeldOut& model) {
  std::vector<double> terms(model.truth.size());
  const std::size_t classes = model.outputs.size() / std::max<std::size_t>(terms.size(), 1);
  for (std::size_t row = 0; row < terms.size(); ++row) {
    terms[row] = model.outputs[row * classes + static_cast<std::size_t>(model.truth[row])];
  }
  return terms;
}

}  // namespace

RowLoss row_loss_of(Objective objective, std::string_view metric) {
  return has_classes(objective) ? RowLoss::kLog
         : metric == "rmsle"    ? RowLoss::kSquaredLog
         : metric == "mae"      ? RowLoss::kAbsolute
         : metric == "mape"     ? RowLoss::kRelative
                                : RowLoss::kSquared;
}

double BlockLosses::total() const { return std::accumulate(parts.begin(), parts.end(), 0.0); }

bool BlockLosses::exceeds(const BlockLosses& other, double errors) const {
  const double excess = total() - other.total();
  if (excess <= 0) {
    return false;
  }
  // Each block's share of the excess, because the square of a loss could overflow.
  const double variance = mean_squared_error(
      kBlocks, [&](std::size_t n) { return kBlocks * (parts[n] - other.parts[n]) / excess - 1; });
  return !(errors * std::sqrt(variance / (kBlocks - 1)) >= 1);
}

BlendLoss::BlendLoss(std::span<const HeldOut> models, RowLoss loss)
    : loss_of_terms_(std::bind_front(mean_row_loss, std::cref(models.front()), loss)) {
  for (const HeldOut& model : models) {
    terms_.push_back(loss == RowLoss::kLog ? true_class_probabilities(model) : model.outputs);
  }
  sum_.resize(terms_.front().size());
}

BlendLoss::BlendLoss(std::span<const HeldOut> models, const SelectionGoal& goal)
    : loss_of_terms_(BlockScorer(models, goal)), sum_(models.front().outputs.size()) {
  for (const HeldOut& model : models) {
    terms_.push_back(model.outputs);
  }
}

BlockLosses BlendLoss::with(std::size_t model) {
  const double share = 1 / (count_ + 1);
  mean_.resize(sum_.size());
  std::ranges::transform(sum_, terms_[model], mean_.begin(), [share](double sum, double term) {
    return (sum + term) * share;
  });
  return loss_of_terms_(mean_);
}

void BlendLoss::add(std::size_t model) {
  std::ranges::transform(sum_, terms_[model], sum_.begin(), std::plus<>());
  ++count_;
}

}  // namespace gradmill::ml
