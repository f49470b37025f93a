#include "ml/training/batch_trainer.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <numeric>
#include <span>
#include <utility>
#include <vector>

#include "base/error.h"
#include "ml/parameter_bytes.h"
#include "ml/training/delta.h"
#include "ml/training/full_batch.h"
#include "ml/training/row_order.h"
#include "ml/training/schedule.h"

namespace gradmill::ml {

template <class T>
BatchTrainer<T>::BatchTrainer(const TrainingConfig& rule, int threads)
    : rule_(rule),
      inputs_(rule.inputs.empty()
                  ? nullptr
                  : std::make_unique<CompactInputs<T>>(member_spec(rule), kernels())),
      kernel_(make_gradient_kernel<T>(rule, threads, inputs_.get())),
      optimizer_(rule.optimizer, kernel_->size() + rule.inputs.periodic_size()),
      block_(kernel_->size() + (inputs_ ? inputs_->size() : 0)) {
  if (inputs_ && rule.optimizer == Optimizer::kGd) {
    throw invalid_input("an input layout needs a mini-batch optimizer");
  }
}

template <class T>
T* BatchTrainer<T>::full_gradient_buffer() {
  if (negative_gradient_.size() == 0) {
    negative_gradient_ = AlignedArray<T>(kernel_->size());
  }
  return negative_gradient_.data();
}

template <class T>
bool BatchTrainer<T>::is_compatible(const TrainingConfig& rule) const {
  return rule.topology == rule_.topology && rule.activation == rule_.activation &&
         rule.objective == rule_.objective && rule.label_smoothing == rule_.label_smoothing &&
         rule.optimizer == rule_.optimizer && rule.inputs == rule_.inputs &&
         rule.output == rule_.output;
}

template <class T>
TrainingResult BatchTrainer<T>::train(const TrainingConfig& rule,
                                      const SampleRows<T>& samples,
                                      std::string_view parameters,
                                      const TaskPosition& position,
                                      const std::stop_token& stop) {
  const std::vector<T> initial = parameters_from<T>(parameters);
  start(rule, initial);
  TrainingResult result = rule.optimizer == Optimizer::kGd
                              ? train_full_batch(rule, samples, stop)
                              : train_mini_batches(rule, samples, position, stop);
  result.cancelled = stop.stop_requested();  // The last step may have been cut short.
  std::vector<T> trained = flatten(block());
  set_delta<T>(result, initial, trained);
  return result;
}

template <class T>
void BatchTrainer<T>::start(const TrainingConfig& rule,
                            std::span<const T> parameters,
                            std::span<const float> relevance) {
  if (!unflatten(parameters, block_.span())) {
    throw invalid_input("the weights do not match the topology");
  }
  optimizer_.start(rule);
  if (inputs_) {
    compact_ = std::make_unique<CompactTraining<T>>(rule, *inputs_, relevance);
  }
}

template <class T>
TrainingResult BatchTrainer<T>::train_full_batch(const TrainingConfig& rule,
                                                 const SampleRows<T>& samples,
                                                 const std::stop_token& stop) {
  std::vector<std::uint32_t> all(samples.rows());
  std::iota(all.begin(), all.end(), 0U);
  full_gradient_buffer();
  kernel_->set_stop_token(stop);
  return full_batch_gradient_descent<T>(
      rule, samples.rows(), block_.span(), negative_gradient_.span(), stop, [&] {
        return kernel_->batch(
            samples, all, block_.data(), negative_gradient_.data(), [](const auto&) {});
      });
}

template <class T>
TrainingResult BatchTrainer<T>::train_mini_batches(const TrainingConfig& rule,
                                                   const SampleRows<T>& samples,
                                                   const TaskPosition& position,
                                                   const std::stop_token& stop) {
  const auto rows = static_cast<std::uint32_t>(samples.rows());
  const std::uint64_t steps_per_epoch = RowOrder::steps_per_epoch(rows, rule.batch_size);
  const std::uint64_t steps =
      rule.steps_per_round > 0 ? rule.steps_per_round : rule.epochs * steps_per_epoch;
  TrainingResult result;
  std::uint64_t seen = 0;
  const auto after_step = [&](std::size_t batch_rows, double loss) {
    result.loss += loss;
    result.diverged = !std::isfinite(result.loss);
    if (result.diverged) {
      return false;
    }
    seen += batch_rows;
    ++result.steps;
    return true;
  };
  run_steps(rule, samples, {.position = position, .end = steps}, stop, after_step);
  if (result.steps == steps) {
    result.loss *= static_cast<double>(rows) / static_cast<double>(seen);
    result.epochs = static_cast<std::uint32_t>(steps / steps_per_epoch);
  }
  return result;
}

template <class T>
void BatchTrainer<T>::run_steps(const TrainingConfig& rule,
                                const SampleRows<T>& samples,
                                const StepRange& range,
                                const std::stop_token& stop,
                                const AfterStep& after_step) {
  const auto rows =
      static_cast<std::uint32_t>(range.rows.empty() ? samples.rows() : range.rows.size());
  const std::uint32_t batch_size = std::min(rows, rule.batch_size);
  const std::uint32_t shard = range.position.shard;
  const std::uint64_t steps_before = (range.position.round - 1) * range.end;
  RowOrder order(rule.seed,
                 shard,
                 rows,
                 batch_size,
                 steps_before + range.first,
                 {range.rows, samples.weights()});
  const typename GradientKernel<T>::Step update =
      [&](const typename GradientKernel<T>::Chunk& chunk) {
        if (compact_ && compact_->scales().covers(chunk)) {
          compact_->scales().update_chunk(block_.data(), chunk, optimizer_);
          return;
        }
        optimizer_.update_chunk(
            block_.data(), chunk.negative_gradient, chunk.offset, chunk.size, chunk.inputs);
      };
  T* const negative_gradient =
      batch_size > GradientKernel<T>::kMaxRowsPerPass ? full_gradient_buffer() : nullptr;
  kernel_->set_stop_token(stop);
  for (std::uint64_t step = range.first; step < range.end; ++step) {
    const std::span<const std::uint32_t> batch = order.next();
    const double done = schedule_position(range.position, step, range.end);
    const double factor = schedule_factor(rule.schedule, done);
    // With a layout, the rows of an epoch's short last batch weigh no more than other rows.
    optimizer_.begin_step(factor, compact_ ? batch_size : batch.size());
    const Dropout dropout(dropout_rate(rule, done), rule.seed, shard, steps_before + step);
    if (compact_) {
      compact_->begin_step(dropout);
    }
    const double loss =
        kernel_->batch(samples, batch, block_.data(), negative_gradient, update, dropout);
    if (compact_) {
      compact_->end_step(block_.data(), kernel_->size(), factor, optimizer_);
    }
    if (stop.stop_requested() || !after_step(batch.size(), loss)) {
      return;
    }
  }
}

/// Parameters include those of the input stage, whereas moments cover only the dense ones.
template <class T>
std::size_t BatchTrainer<T>::flat_size(std::size_t buffer_size) const {
  if (buffer_size == block_.size()) {
    return member_spec(rule_).parameter_size();
  }
  return buffer_size == 0 ? 0 : member_spec(rule_).dense_size();
}

template <class T>
std::vector<T> BatchTrainer<T>::flatten(std::span<const T> buffer) const {
  std::vector<T> flat(flat_size(buffer.size()));
  if (!buffer.empty()) {
    kernel_->export_parameters(buffer.data(), flat);
  }
  if (buffer.size() > kernel_->size()) {
    inputs_->export_parameters(buffer.data() + kernel_->size(), flat);
  }
  return flat;
}

template <class T>
bool BatchTrainer<T>::unflatten(std::span<const T> flat, std::span<T> buffer) const {
  if (flat.size() != flat_size(buffer.size())) {
    return false;
  }
  if (!buffer.empty()) {
    kernel_->import_parameters(flat, buffer.data());
  }
  if (buffer.size() > kernel_->size()) {
    inputs_->import_parameters(flat, buffer.data() + kernel_->size());
  }
  return true;
}

template <class T>
TrainerSnapshot<T> BatchTrainer<T>::snapshot() const {
  const auto& state = optimizer_.state();
  return {.parameters = flatten(block()),
          .first = flatten({state.first.data(), state.first.size()}),
          .second = flatten({state.second.data(), state.second.size()}),
          .beta1_power = state.beta1_power,
          .beta2_power = state.beta2_power,
          .inputs = compact_ ? compact_->state() : std::vector<T>()};
}

template <class T>
bool BatchTrainer<T>::restore(const TrainerSnapshot<T>& snapshot) {
  auto& state = optimizer_.state();
  state.beta1_power = snapshot.beta1_power;
  state.beta2_power = snapshot.beta2_power;
  return unflatten(snapshot.parameters, block_.span()) &&
         unflatten(snapshot.first, state.first.span()) &&
         unflatten(snapshot.second, state.second.span()) &&
         (!compact_ || compact_->restore(snapshot.inputs));
}

template class BatchTrainer<float>;
template class BatchTrainer<double>;

}  // namespace gradmill::ml
