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

/// The loss that training lowers, and the score, over the fold of one member.
template <class T>
class FoldLoss {
 public:
  FoldLoss(const TrainingRule& rule, const SampleRows<T>& samples, const Fold& fold)
      : rule_(rule), samples_(samples), fold_(fold) {}

  [[nodiscard]] std::pair<double, double> operator()(GradientKernel<T>& kernel,
                                                     const T* parameters) const {
    constexpr std::size_t kAtOnce = GradientKernel<T>::kRowsAtOnce;
    const std::size_t outputs = rule_.topology.outputs();
    const std::size_t apart = fold_.apart;
    std::vector<T> said;
    std::vector<double> of_row(outputs);
    double loss = 0;
    double score = 0;
    double weights = 0;
    for (std::size_t row = fold_.first; row < samples_.rows();) {
      const std::size_t rows = std::min(kAtOnce, (samples_.rows() - row + apart - 1) / apart);
      said.resize(rows * outputs);
      kernel.amounts(samples_.row(row), apart * samples_.stride(), rows, parameters, said.data());
      for (std::size_t n = 0; n < rows; ++n, row += apart) {
        std::copy_n(&said[n * outputs], outputs, of_row.begin());
        const double weight = samples_.weights().empty() ? 1 : samples_.weights()[row];
        loss +=
            weight * (samples_.amounts() > 0 ? squares(row, of_row) : cross_entropy(row, of_row));
        score += weight * squares(row, of_row);
        weights += weight;
      }
    }
    return {loss, score / weights};
  }

 private:
  [[nodiscard]] double squares(std::size_t row, std::span<const double> said) const {
    double sum = 0;
    for (std::size_t k = 0; k < said.size(); ++k) {
      const double off = said[k] - (samples_.amounts() > 0 ? samples_.targets(row)[k]
                                    : std::cmp_equal(samples_.labels()[row], k) ? 1
                                                                                : 0);
      sum += off * off;
    }
    return sum;
  }

  /// Leaves probabilities in the place of the logits.
  [[nodiscard]] double cross_entropy(std::size_t row, std::span<double> logits) const {
    constexpr double kLeast = 1e-6;
    if (!exact_softmax(logits)) {
      return std::numeric_limits<double>::infinity();
    }
    const double of_all = rule_.label_smoothing / static_cast<double>(logits.size());
    const auto label = static_cast<std::size_t>(samples_.labels()[row]);
    double sum = 0;
    for (std::size_t k = 0; k < logits.size(); ++k) {
      sum -=
          (of_all + (k == label ? 1 - rule_.label_smoothing : 0)) * exact_log(logits[k] + kLeast);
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
    if (row % fold.apart != fold.first) {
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

TrainingRule rule_of_member(TrainingRule rule, std::uint32_t member) {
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
  best.loss = std::numeric_limits<double>::infinity();
  const std::uint32_t patience = std::max(1U, rule.epochs / 3);
  const auto look = [&](std::uint32_t epoch, GradientKernel<T>& kernel, const T* parameters) {
    if (const auto [loss, score] = loss_of(kernel, parameters); loss < best.loss) {
      result.score = score;
      best.loss = loss;
      best.epochs = epoch;
      best_block.assign(parameters, parameters + kernel.size());
    }
    return epoch < best.epochs + patience;
  };
  BatchTrainer<T> trainer(rule, threads);
  const TrainingResult last = trainer.train(rule, samples, start, {}, stop, {rows, look});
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
