#include "ml/ensemble/member.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/checksum.h"
#include "base/error.h"
#include "ml/ensemble/early_stopping.h"
#include "ml/ensemble/fit_checkpoint.h"
#include "ml/ensemble/fit_start.h"
#include "ml/ensemble/fold_metrics.h"
#include "ml/inputs/packed_embeddings.h"
#include "ml/parameter_bytes.h"
#include "ml/training/batch_trainer.h"
#include "ml/training/row_order.h"
#include "ml/training/server_optimizer.h"

namespace gradmill::ml {
namespace {

/// The work between progress reports within an epoch, in rows times parameters.
constexpr std::uint64_t kWorkPerProgressReport = 500'000'000;

/// Returns the number of epochs from one validation to the next.
std::uint32_t validation_interval(const TrainingConfig& rule) {
  constexpr std::uint32_t kValidations = 16;
  constexpr std::uint32_t kIntervalMax = 32;
  return rule.inputs.empty() ? 1 : std::min(kIntervalMax, (rule.epochs - 1) / kValidations + 1);
}

/// The training loop of one attempt at a fit. Its arguments must outlive it.
template <class T>
class MemberTraining {
 public:
  MemberTraining(const TrainingConfig& rule,
                 const SampleRows<T>& samples,
                 const FitAttempt& attempt)
      : rule_(rule),
        samples_(samples),
        spec_(attempt.request.spec),
        attempt_(attempt),
        rows_(split_fold(samples, spec_, rule.members)),
        steps_per_epoch_(RowOrder::steps_per_epoch(
            static_cast<std::uint32_t>(rows_.training.size()), rule.batch_size)),
        steps_(rule.epochs * steps_per_epoch_),
        rows_per_report_(kWorkPerProgressReport / parameter_count(rule.topology)),
        trainer_(rule, attempt.control.threads),
        best_block_(trainer_.block().size()) {}

  FitResult run() {
    require_input(!rows_.training.empty() && (spec_.refit_epoch > 0 || !rows_.held_out.empty()),
                  "invalid ensemble task: it has no training rows or no held-out rows");
    FitStart<T> start = prepare_fit<T>(rule_, samples_, rows_.training);
    trainer_.start(rule_, start.parameters, start.relevance);
    // Candidates can share their initial weights, and jobs share fit specifications.
    const std::uint64_t fingerprint =
        checksum(encode_fit_request({spec_, bytes_from<T>(start.parameters)}));
    if (!attempt_.checkpoint.empty()) {
      resume(fingerprint);
    }
    trainer_.run_steps(rule_,
                       samples_,
                       {.rows = rows_.training, .first = state_.step, .end = steps_},
                       attempt_.control.stop,
                       [this](std::size_t rows, double loss) { return after_step(rows, loss); });
    FitResult result;
    if (yielded_) {
      result.checkpoint = encode_checkpoint<T>(
          {fingerprint, state_, trainer_.snapshot(), best_parameters(), progress_.curve});
    } else {
      result.training = final_result();
    }
    result.progress = std::move(progress_);
    return result;
  }

 private:
  void resume(std::uint64_t fingerprint) {
    FitCheckpoint<T> saved = decode_checkpoint<T>(attempt_.checkpoint);
    state_ = saved.state;
    if (saved.fingerprint != fingerprint || state_.step >= steps_ ||
        !trainer_.restore(saved.trainer) ||
        (state_.best_epoch > 0 && !trainer_.unflatten(saved.best_parameters, best_block_.span()))) {
      throw invalid_input("the checkpoint belongs to another fit");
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
    const std::uint64_t end = spec_.refit_epoch > 0 ? spec_.refit_epoch * steps_per_epoch_ : steps_;
    progress_.fraction = static_cast<double>(state_.step) / static_cast<double>(end);
    unreported_rows_ += rows;
    if (attempt_.control.on_progress && (ends_epoch || unreported_rows_ >= rows_per_report_)) {
      unreported_rows_ = 0;
      attempt_.control.on_progress(progress_);
    }
    yielded_ = continues && attempt_.control.yield.stop_requested();
    return continues && !yielded_;
  }

  [[nodiscard]] std::uint32_t epochs_done() const {
    return static_cast<std::uint32_t>(state_.step / steps_per_epoch_);
  }

  /// Returns whether to train another epoch.
  bool after_epoch() {
    const std::uint32_t epoch = epochs_done();
    const double loss = std::exchange(state_.epoch_loss, 0);
    if (spec_.refit_epoch > 0) {
      if (epoch == spec_.refit_epoch) {
        save_best({.loss = loss});
      }
      return epoch < spec_.refit_epoch;
    }
    if ((epoch - 1) % validation_interval(rule_) == 0 || epoch == rule_.epochs) {
      const double training_loss = loss / static_cast<double>(rows_.training.size());
      if (const FoldMetrics metrics = validate(training_loss);
          is_overfitting(rule_, state_, epoch, metrics, training_loss)) {
        return false;
      }
    }
    const std::uint32_t patience =
        rule_.inputs.empty() ? std::max(1U, rule_.epochs / 3) : rule_.epochs;
    return epoch < std::min(rule_.epochs, state_.best_epoch + patience);
  }

  FoldMetrics validate(double training_loss) {
    const std::uint32_t epoch = epochs_done();
    const FoldMetrics metrics = evaluate_fold<T>(
        rule_, samples_, rows_.held_out, trainer_.kernel(), trainer_.block().data());
    if (metrics.score < state_.best_score) {
      save_best(metrics);
    } else if (!rule_.inputs.empty() && epoch == rule_.epochs &&
               keeps_last_epoch(state_, metrics)) {
      last_epoch_loss_ = metrics.loss;
    }
    const std::uint32_t interval = validation_interval(rule_);
    const auto validations_before = [&](std::uint32_t n) { return (n + interval - 2) / interval; };
    const std::size_t per_point = validations_before(rule_.epochs) / kCurvePointsMax + 1;
    if (validations_before(epoch) % per_point == 0 && std::isfinite(metrics.error)) {
      progress_.curve.push_back({epoch, training_loss, metrics.error});
      if (const CurveMetric& metric = attempt_.request.metric) {
        progress_.curve.back().score = metric.score(predict_fold<T>(rule_,
                                                                    samples_,
                                                                    rows_.held_out,
                                                                    trainer_.kernel(),
                                                                    trainer_.block().data(),
                                                                    CurveMetric::kValuesMax));
      }
    }
    return metrics;
  }

  void save_best(const FoldMetrics& metrics) {
    set_best_epoch(state_, epochs_done(), metrics);
    std::copy_n(trainer_.block().data(), best_block_.size(), best_block_.data());
  }

  [[nodiscard]] std::vector<T> best_parameters() {
    return state_.best_epoch > 0 ? trainer_.flatten(best_block_.span()) : std::vector<T>();
  }

  [[nodiscard]] TrainingResult final_result() {
    TrainingResult result = {.delta = {},
                             .epochs = last_epoch_loss_ ? rule_.epochs : state_.best_epoch,
                             .steps = state_.step,
                             .loss = last_epoch_loss_.value_or(state_.best_loss),
                             .cancelled = attempt_.control.stop.stop_requested()};
    std::vector<T> flat =
        trainer_.flatten(last_epoch_loss_ ? trainer_.block() : best_block_.span());
    if constexpr (std::is_same_v<T, float>) {
      if (rule_.embeddings_kept > 0) {
        const std::vector<T> state = trainer_.snapshot().inputs;
        prune_embeddings(rule_, std::span(state).first(rule_.inputs.embedding_rows()), flat);
      }
    }
    const std::string parameters = bytes_from<T>(flat);
    if (state_.best_epoch == 0 || !all_finite(parameters, rule_.precision)) {
      result.diverged = !result.cancelled;
      return result;
    }
    // The held-out rows must be predicted with the pruned embeddings, which the model will have.
    const std::span<T> block = best_block_.span();
    GRADMILL_CHECK(trainer_.unflatten(flat, block));
    trainer_.kernel().set_stop_token({});  // A cancelled fit needs its predictions too.
    result.delta =
        encode_fit_record({.spec = spec_,
                           .best_epoch = state_.best_epoch,
                           .held_out = predict_fold<T>(
                               rule_, samples_, rows_.held_out, trainer_.kernel(), block.data()),
                           .parameters = parameters});
    return result;
  }

  const TrainingConfig& rule_;
  const SampleRows<T>& samples_;
  const FitSpec& spec_;
  const FitAttempt& attempt_;
  const FoldRows rows_;
  const std::uint64_t steps_per_epoch_;
  const std::uint64_t steps_;
  const std::uint64_t rows_per_report_;
  BatchTrainer<T> trainer_;
  AlignedArray<T>
      best_block_;  // In the kernel's layout, which is quicker to copy after each epoch.
  FitState state_;
  std::optional<double> last_epoch_loss_;  // Set if the last epoch is kept instead of the best.
  FitProgress progress_;
  std::uint64_t unreported_rows_ = 0;
  bool yielded_ = false;
};

}  // namespace

template <class T>
FitResult train_member(const TrainingConfig& rule,
                       const SampleRows<T>& samples,
                       const FitAttempt& attempt) {
  return MemberTraining<T>(rule, samples, attempt).run();
}

template FitResult train_member(const TrainingConfig&, const SampleRows<float>&, const FitAttempt&);
template FitResult train_member(const TrainingConfig&,
                                const SampleRows<double>&,
                                const FitAttempt&);

}  // namespace gradmill::ml
