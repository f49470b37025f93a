#include "ml/member.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <span>
#include <utility>
#include <vector>

#include "base/checksum.h"
#include "base/error.h"
#include "ml/batch_trainer.h"
#include "ml/fit_checkpoint.h"
#include "ml/parameter_bytes.h"
#include "ml/row_order.h"
#include "ml/server_optimizer.h"

namespace gradmill::ml {
namespace {

/// The work between progress reports within an epoch, in rows times parameters.
constexpr std::uint64_t kWorkPerProgressReport = 500'000'000;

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

/// The training loop of one attempt at a fit. Its arguments must outlive it.
template <class T>
class MemberTraining {
 public:
  MemberTraining(const TrainingRule& rule,
                 const SampleRows<T>& samples,
                 const Fold& fold,
                 const FitAttempt& attempt)
      : rule_(rule),
        samples_(samples),
        fold_(fold),
        attempt_(attempt),
        rows_(rows_outside(fold, samples.rows())),
        steps_per_epoch_(
            RowOrder::steps_per_epoch(static_cast<std::uint32_t>(rows_.size()), rule.batch_size)),
        steps_(rule.epochs * steps_per_epoch_),
        rows_per_report_(kWorkPerProgressReport / parameter_count(rule.topology)),
        trainer_(rule, attempt.control.threads),
        best_block_(trainer_.block().size()) {}

  FoldResult run(std::string_view start) {
    trainer_.start(rule_, parameters_from<T>(start));
    // Search candidates can share their initial weights, and jobs share fit indices.
    const std::uint64_t fingerprint = checksum(start) + attempt_.fit;
    if (!attempt_.checkpoint.empty()) {
      resume(fingerprint);
    }
    trainer_.run_steps(rule_,
                       samples_,
                       {.rows = rows_, .first = state_.step, .end = steps_},
                       attempt_.control.stop,
                       [this](std::size_t rows, double loss) { return after_step(rows, loss); });
    FoldResult result;
    if (yielded_) {
      result.fit.checkpoint = encode_checkpoint<T>(
          {fingerprint, state_, trainer_.snapshot(), best_parameters(), progress_.curve});
    } else {
      result.fit.training = best_epoch_result();
    }
    result.fit.progress = std::move(progress_);
    result.score = state_.best_score;
    return result;
  }

 private:
  void resume(std::uint64_t fingerprint) {
    FitCheckpoint<T> saved = decode_checkpoint<T>(attempt_.checkpoint);
    state_ = saved.state;
    const std::size_t best_size = state_.best_epoch > 0 ? parameter_count(rule_.topology) : 0;
    if (saved.fingerprint != fingerprint || state_.step >= steps_ ||
        saved.best_parameters.size() != best_size || !trainer_.restore(saved.trainer)) {
      throw invalid_input("the checkpoint belongs to another fit");
    }
    if (state_.best_epoch > 0) {
      trainer_.kernel().import_parameters(saved.best_parameters, best_block_.data());
    }
    progress_.curve = std::move(saved.curve);
  }

  /// Returns whether to take another step.
  bool after_step(std::size_t rows, double loss) {
    state_.epoch_loss += loss;
    if (!std::isfinite(state_.epoch_loss)) {
      return false;
    }
    const bool ends_epoch = ++state_.step % steps_per_epoch_ == 0;
    const bool continues = !ends_epoch || after_epoch();
    progress_.fraction = static_cast<double>(state_.step) / static_cast<double>(steps_);
    unreported_rows_ += rows;
    if (attempt_.control.on_progress && (ends_epoch || unreported_rows_ >= rows_per_report_)) {
      unreported_rows_ = 0;
      attempt_.control.on_progress(progress_);
    }
    yielded_ = continues && attempt_.control.yield.stop_requested();
    return continues && !yielded_;
  }

  /// Validates the epoch that has just ended, and returns whether to train another.
  bool after_epoch() {
    const auto epoch = static_cast<std::uint32_t>(state_.step / steps_per_epoch_);
    const std::span<const T> block = trainer_.block();
    const FoldMetrics metrics =
        evaluate_fold(rule_, samples_, fold_, trainer_.kernel(), block.data());
    if (metrics.score < state_.best_score) {
      state_.best_score = metrics.score;
      state_.best_loss = metrics.loss;
      state_.best_epoch = epoch;
      std::copy(block.begin(), block.end(), best_block_.data());
    }
    const double loss = std::exchange(state_.epoch_loss, 0) / static_cast<double>(rows_.size());
    const std::size_t epochs_per_point = (rule_.epochs + kCurvePointsMax - 1) / kCurvePointsMax;
    if ((epoch - 1) % epochs_per_point == 0 && std::isfinite(metrics.error)) {
      progress_.curve.push_back({epoch, loss, metrics.error});
    }
    const std::uint32_t patience = std::max(1U, rule_.epochs / 3);
    return epoch < std::min(rule_.epochs, state_.best_epoch + patience);
  }

  [[nodiscard]] std::vector<T> best_parameters() {
    return state_.best_epoch > 0 ? trainer_.flatten(best_block_.span()) : std::vector<T>();
  }

  [[nodiscard]] TrainingResult best_epoch_result() {
    TrainingResult best = {.delta = bytes_from<T>(best_parameters()),
                           .epochs = state_.best_epoch,
                           .steps = state_.step,
                           .loss = state_.best_loss,
                           .cancelled = attempt_.control.stop.stop_requested()};
    best.diverged =
        !best.cancelled && (best.delta.empty() || !all_finite(best.delta, rule_.precision));
    return best;
  }

  const TrainingRule& rule_;
  const SampleRows<T>& samples_;
  const Fold& fold_;
  const FitAttempt& attempt_;
  const std::vector<std::uint32_t> rows_;
  const std::uint64_t steps_per_epoch_;
  const std::uint64_t steps_;
  const std::uint64_t rows_per_report_;
  BatchTrainer<T> trainer_;
  AlignedArray<T>
      best_block_;  // In the kernel's layout, which is quicker to copy after each epoch.
  FitState state_;
  FitProgress progress_;
  std::uint64_t unreported_rows_ = 0;
  bool yielded_ = false;
};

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
                        const FitAttempt& attempt) {
  return MemberTraining<T>(rule, samples, fold, attempt).run(start);
}

template FoldResult train_member(const TrainingRule&,
                                 const SampleRows<float>&,
                                 std::string_view,
                                 const Fold&,
                                 const FitAttempt&);
template FoldResult train_member(const TrainingRule&,
                                 const SampleRows<double>&,
                                 std::string_view,
                                 const Fold&,
                                 const FitAttempt&);

}  // namespace gradmill::ml
