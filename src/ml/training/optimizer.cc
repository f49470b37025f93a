#include "ml/training/optimizer.h"

#include <algorithm>
#include <cmath>

namespace gradmill::ml {
namespace {

// The defaults of Kingma and Ba 2015, except that epsilon is squared and added under the root.
constexpr double kBeta1 = 0.9;
constexpr double kBeta2 = 0.999;
constexpr double kEpsilonSquared = 1e-16;

}  // namespace

template <class T>
BatchOptimizer<T>::BatchOptimizer(Optimizer optimizer, std::size_t size, const Kernels& set)
    : table_(set.table<T>()), optimizer_(optimizer) {
  if (optimizer_ == Optimizer::kMomentum || optimizer_ == Optimizer::kAdam) {
    state_.first = AlignedArray<T>(size);
  }
  if (optimizer_ == Optimizer::kAdam) {
    state_.second = AlignedArray<T>(size);
  }
}

template <class T>
void BatchOptimizer<T>::start(const TrainingConfig& rule) {
  learning_rate_ = rule.learning_rate;
  learning_rate_fan_in_ = rule.learning_rate_fan_in;
  weight_decay_ = rule.weight_decay;
  momentum_ = static_cast<T>(rule.momentum);
  std::fill_n(state_.first.data(), state_.first.size(), T(0));
  std::fill_n(state_.second.data(), state_.second.size(), T(0));
  state_.beta1_power = 1;
  state_.beta2_power = 1;
}

template <class T>
void BatchOptimizer<T>::begin_step(double factor, std::size_t rows) {
  const double learning_rate = learning_rate_ * factor;
  const double scale = 1.0 / static_cast<double>(rows);
  scheduled_rate_ = static_cast<T>(learning_rate);
  keep_ = static_cast<T>(1 - learning_rate * weight_decay_);
  scale_ = static_cast<T>(scale);
  state_.beta1_power *= kBeta1;
  state_.beta2_power *= kBeta2;
  const double correction1 = 1 - state_.beta1_power;
  const double correction2 = 1 - state_.beta2_power;
  adam_ = {.scale = scale_,
           .keep = keep_,
           .beta1 = static_cast<T>(kBeta1),
           .beta2 = static_cast<T>(kBeta2),
           .rate = static_cast<T>(learning_rate * std::sqrt(correction2) / correction1),
           .floor = static_cast<T>(correction2 * kEpsilonSquared)};
}

template <class T>
T BatchOptimizer<T>::layer_scale(std::size_t inputs) const {
  return inputs > 0 && learning_rate_fan_in_ > 0
             ? static_cast<T>(std::sqrt(learning_rate_fan_in_ / static_cast<double>(inputs)))
             : T(1);
}

template <class T>
AdamStep<T> BatchOptimizer<T>::adam_coefficients(std::size_t inputs) const {
  AdamStep<T> adam = adam_;
  adam.keep = inputs > 0 ? keep_ : T(1);
  adam.rate *= layer_scale(inputs);
  return adam;
}

template <class T>
void BatchOptimizer<T>::update_chunk(T* parameters,
                                     const T* negative_gradient,
                                     std::size_t offset,
                                     std::size_t size,
                                     std::size_t inputs,
                                     double factor) {
  T* const p = parameters + offset;
  const T keep = inputs > 0 ? keep_ : T(1);
  const T rate = scheduled_rate_ * layer_scale(inputs) * static_cast<T>(factor);
  if (optimizer_ == Optimizer::kAdam) {
    AdamStep<T> step = adam_coefficients(inputs);
    step.rate *= static_cast<T>(factor);
    table_.adam_step(p,
                     state_.first.data() + offset,
                     state_.second.data() + offset,
                     negative_gradient,
                     size,
                     step);
  } else if (optimizer_ == Optimizer::kMomentum) {
    table_.momentum_step(
        p, state_.first.data() + offset, negative_gradient, size, scale_, rate, keep, momentum_);
  } else {
    table_.sgd_step(p, negative_gradient, size, rate * scale_, keep);
  }
}

template class BatchOptimizer<float>;
template class BatchOptimizer<double>;

}  // namespace gradmill::ml
