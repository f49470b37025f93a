#include "ml/batch_trainer.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <numeric>
#include <span>
#include <vector>

#include "ml/delta.h"
#include "ml/full_batch.h"
#include "ml/parameter_bytes.h"
#include "ml/row_order.h"
#include "ml/schedule.h"

namespace gradmill::ml {

template <class T>
BatchTrainer<T>::BatchTrainer(const TrainingRule& rule, int threads)
    : rule_(rule),
      kernel_(make_gradient_kernel<T>(rule, threads)),
      optimizer_(rule.optimizer, kernel_->size()),
      block_(kernel_->size()) {}

template <class T>
T* BatchTrainer<T>::full_gradient_buffer() {
  if (negative_gradient_.size() == 0) {
    negative_gradient_ = AlignedArray<T>(kernel_->size());
  }
  return negative_gradient_.data();
}

template <class T>
bool BatchTrainer<T>::is_compatible(const TrainingRule& rule) const {
  return rule.topology == rule_.topology && rule.activation == rule_.activation &&
         rule.objective == rule_.objective && rule.label_smoothing == rule_.label_smoothing &&
         rule.optimizer == rule_.optimizer;
}

template <class T>
TrainingResult BatchTrainer<T>::train(const TrainingRule& rule,
                                      const SampleRows<T>& samples,
                                      std::string_view parameters,
                                      const TaskPosition& position,
                                      const std::stop_token& stop,
                                      const ValidationHooks& hooks) {
  const std::vector<T> start = parameters_from<T>(parameters);
  kernel_->import_parameters(start, block_.data());
  kernel_->set_stop_token(stop);
  TrainingResult result = rule.optimizer == Optimizer::kGd
                              ? train_full_batch(rule, samples, stop)
                              : train_mini_batches(rule, samples, position, stop, hooks);
  result.cancelled = stop.stop_requested();  // The last step may have been cut short.
  std::vector<T> end(start.size());
  kernel_->export_parameters(block_.data(), end);
  set_delta<T>(result, start, end);
  return result;
}

template <class T>
TrainingResult BatchTrainer<T>::train_full_batch(const TrainingRule& rule,
                                                 const SampleRows<T>& samples,
                                                 const std::stop_token& stop) {
  std::vector<std::uint32_t> all(samples.rows());
  std::iota(all.begin(), all.end(), 0U);
  full_gradient_buffer();
  return full_batch_gradient_descent<T>(
      rule, samples.rows(), block_.span(), negative_gradient_.span(), stop, [&] {
        return kernel_->batch(
            samples, all, block_.data(), negative_gradient_.data(), [](const auto&) {});
      });
}

template <class T>
TrainingResult BatchTrainer<T>::train_mini_batches(const TrainingRule& rule,
                                                   const SampleRows<T>& samples,
                                                   const TaskPosition& position,
                                                   const std::stop_token& stop,
                                                   const ValidationHooks& hooks) {
  const auto rows =
      static_cast<std::uint32_t>(hooks.rows.empty() ? samples.rows() : hooks.rows.size());
  const std::uint32_t batch_size = std::min(rows, rule.batch_size);
  const std::uint64_t steps_per_epoch = RowOrder::steps_per_epoch(rows, batch_size);
  const std::uint64_t steps =
      rule.steps_per_round > 0 ? rule.steps_per_round : rule.epochs * steps_per_epoch;
  const std::uint64_t steps_before = (position.round - 1) * steps;
  RowOrder order(
      rule.seed, position.shard, rows, batch_size, steps_before, {hooks.rows, samples.weights()});
  optimizer_.start(rule);
  const typename GradientKernel<T>::Step step =
      [&](const typename GradientKernel<T>::Chunk& chunk) {
        optimizer_.update_chunk(
            block_.data(), chunk.negative_gradient, chunk.offset, chunk.size, chunk.inputs);
      };
  T* const negative_gradient =
      batch_size > GradientKernel<T>::kMaxRowsPerPass ? full_gradient_buffer() : nullptr;
  TrainingResult result;
  std::uint64_t seen = 0;
  bool keep_training = true;
  for (; result.steps < steps && keep_training; ++result.steps) {
    if (stop.stop_requested()) {
      result.cancelled = true;
      return result;
    }
    const std::span<const std::uint32_t> batch = order.next();
    const double done = schedule_position(position, result.steps, steps);
    optimizer_.begin_step(schedule_factor(rule.schedule, done), batch.size());
    const Dropout dropout(
        dropout_rate(rule, done), rule.seed, position.shard, steps_before + result.steps);
    result.loss += kernel_->batch(samples, batch, block_.data(), negative_gradient, step, dropout);
    seen += batch.size();
    if (!std::isfinite(result.loss)) {
      result.diverged = true;
      return result;
    }
    if (hooks.after_epoch && (result.steps + 1) % steps_per_epoch == 0 && !stop.stop_requested()) {
      keep_training =
          hooks.after_epoch(static_cast<std::uint32_t>((result.steps + 1) / steps_per_epoch),
                            *kernel_,
                            block_.data());
    }
  }
  result.loss *= static_cast<double>(rows) / static_cast<double>(seen);
  result.epochs = static_cast<std::uint32_t>(steps / steps_per_epoch);
  return result;
}

template class BatchTrainer<float>;
template class BatchTrainer<double>;

}  // namespace gradmill::ml
