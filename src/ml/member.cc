#include "ml/member.h"

#include <algorithm>
#include <cstddef>
#include <limits>
#include <span>
#include <utility>
#include <vector>

#include "ml/exact_math.h"
#include "ml/parameter_bytes.h"
#include "ml/server_optimizer.h"

namespace gradmill::ml {
namespace {

/// Computes the validation loss and score (see FoldResult) on a member's held-out fold.
template <class T>
class FoldLoss {
 public:
  FoldLoss(const TrainingRule& rule, const SampleRows<T>& samples, const Fold& fold)
      : rule_(rule), samples_(samples), fold_(fold) {}

  [[nodiscard]] std::pair<double, double> operator()(GradientKernel<T>& kernel,
                                                     const T* parameters) const {
    constexpr std::size_t kMaxRowsPerPass = GradientKernel<T>::kMaxRowsPerPass;
    const std::size_t outputs = rule_.topology.outputs();
    const std::size_t fold_count = fold_.fold_count;
    std::vector<T> predicted;
    std::vector<double> row_outputs(outputs);
    double loss = 0;
    double score = 0;
    double weights = 0;
    for (std::size_t row = fold_.first; row < samples_.rows();) {
      const std::size_t rows =
          std::min(kMaxRowsPerPass, (samples_.rows() - row + fold_count - 1) / fold_count);
      predicted.resize(rows * outputs);
      kernel.raw_outputs(
          samples_.row(row), fold_count * samples_.stride(), rows, parameters, predicted.data());
      for (std::size_t n = 0; n < rows; ++n, row += fold_count) {
        std::copy_n(&predicted[n * outputs], outputs, row_outputs.begin());
        const double weight = samples_.weights().empty() ? 1 : samples_.weights()[row];
        loss += weight * (samples_.target_count() > 0 ? squares(row, row_outputs)
                                                      : cross_entropy(row, row_outputs));
        score += weight * squares(row, row_outputs);
        weights += weight;
      }
    }
    return {loss, score / weights};
  }

 private:
  [[nodiscard]] double squares(std::size_t row, std::span<const double> predicted) const {
    double sum = 0;
    for (std::size_t k = 0; k < predicted.size(); ++k) {
      const double off = predicted[k] - (samples_.target_count() > 0 ? samples_.targets(row)[k]
                                         : std::cmp_equal(samples_.labels()[row], k) ? 1
                                                                                     : 0);
      sum += off * off;
    }
    return sum;
  }

  /// Returns one row's label-smoothed cross-entropy and overwrites `logits` with probabilities.
  [[nodiscard]] double cross_entropy(std::size_t row, std::span<double> logits) const {
    constexpr double kLeast = 1e-6;
    if (!exact_softmax(logits)) {
      return std::numeric_limits<double>::infinity();
    }
    const double off_target = rule_.label_smoothing / static_cast<double>(logits.size());
    const auto label = static_cast<std::size_t>(samples_.labels()[row]);
    double sum = 0;
    for (std::size_t k = 0; k < logits.size(); ++k) {
      sum -= (off_target + (k == label ? 1 - rule_.label_smoothing : 0)) *
             exact_log(logits[k] + kLeast);
    }
    return sum;
  }

  const TrainingRule& rule_;
  const SampleRows<T>& samples_;
  Fold fold_;
};

std::vector<std::uint32_t> rows_outside(const Fold& fold, std::size_t all) {
  std::vector<std::uint32_t> rows;
  for (std::uint32_t row = 0; row < all; ++row) {
    if (row % fold.fold_count != fold.first) {
      rows.push_back(row);
    }
  }
  std::vector<std::uint32_t> sample(std::min<std::size_t>(rows.size(), fold.rows_max));
  for (std::size_t n = 0; n < sample.size(); ++n) {
    sample[n] = rows[n * rows.size() / sample.size()];
  }
  return sample;
}

}  // namespace

TrainingRule member_rule(TrainingRule rule, std::uint32_t member) {
  rule.seed += member;
  return rule;
}

template <class T>
FoldResult train_member(const TrainingRule& rule,
                        const SampleRows<T>& samples,
                        std::string_view start,
                        const Fold& fold,
                        int threads,
                        const std::stop_token& stop) {
  const std::vector<std::uint32_t> rows = rows_outside(fold, samples.rows());
  const std::function<std::pair<double, double>(GradientKernel<T>&, const T*)> loss_of =
      FoldLoss<T>(rule, samples, fold);
  std::vector<T> best_block;
  FoldResult result;
  TrainingResult& best = result.training;
  result.score = best.loss = std::numeric_limits<double>::infinity();
  const std::uint32_t patience = std::max(1U, rule.epochs / 3);
  const auto after_epoch =
      [&](std::uint32_t epoch, GradientKernel<T>& kernel, const T* parameters) {
        if (const auto [loss, score] = loss_of(kernel, parameters); score < result.score) {
          result.score = score;
          best.loss = loss;
          best.epochs = epoch;
          best_block.assign(parameters, parameters + kernel.size());
        }
        return epoch < best.epochs + patience;
      };
  BatchTrainer<T> trainer(rule, threads);
  const TrainingResult last = trainer.train(rule, samples, start, {}, stop, {rows, after_epoch});
  if (!best_block.empty()) {
    std::vector<T> parameters(parameter_count(rule.topology));
    trainer.kernel().export_parameters(best_block.data(), parameters);
    best.delta = bytes_from<T>(parameters);
  }
  best.steps = last.steps;
  best.cancelled = last.cancelled;
  best.diverged =
      !last.cancelled && (best.delta.empty() || !all_finite(best.delta, rule.precision));
  return result;
}

template FoldResult train_member(const TrainingRule&,
                                 const SampleRows<float>&,
                                 std::string_view,
                                 const Fold&,
                                 int,
                                 const std::stop_token&);
template FoldResult train_member(const TrainingRule&,
                                 const SampleRows<double>&,
                                 std::string_view,
                                 const Fold&,
                                 int,
                                 const std::stop_token&);

}  // namespace gradmill::ml
