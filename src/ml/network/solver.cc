#include "ml/network/solver.h"

#include <cmath>
#include <numeric>

#include "ml/numerics/exact_math.h"

namespace gradmill::ml {

template <class T>
NetworkSolver<T>::NetworkSolver(const NetworkSpec& spec,
                                const NetworkFitOptions& options,
                                SolverState<T>& state,
                                std::size_t chunks)
    : options_(options),
      state_(state),
      is_adam_(options.solver == Solver::kAdam),
      first_(spec, state.first),
      second_(spec, state.second),
      squares_(chunks) {
  if (state_.learning_rate == 0) {
    state_.learning_rate = options.learning_rate;
  }
}

template <class T>
void NetworkSolver<T>::begin_step(double weight) {
  double rate = state_.learning_rate;
  if (is_adam_) {
    state_.beta1_power *= options_.beta1;
    state_.beta2_power *= options_.beta2;
    rate *= std::sqrt(1 - state_.beta2_power) / (1 - state_.beta1_power);
  }
  step_ = {.scale = static_cast<T>(1 / weight),
           .alpha = static_cast<T>(options_.alpha),
           .rate = static_cast<T>(rate),
           .beta1 = static_cast<T>(is_adam_ ? options_.beta1 : options_.momentum),
           .beta2 = static_cast<T>(options_.beta2),
           .epsilon = static_cast<T>(options_.epsilon),
           .nesterov = options_.nesterov};
}

template <class T>
void NetworkSolver<T>::update(T* parameters, const typename BatchKernel<T>::Chunk& chunk) {
  PenalizedStep<T> step = step_;
  step.alpha = chunk.is_weight ? step.alpha : 0;
  T* const p = parameters + chunk.offset;
  T* const first = first_.data() + chunk.offset;
  T* const second = second_.data() + chunk.offset;
  const T* const gradient = chunk.negative_gradient;
  const T squares = is_adam_
                        ? table_.penalized_adam_step(p, first, second, gradient, chunk.size, step)
                        : table_.penalized_momentum_step(p, first, gradient, chunk.size, step);
  squares_[chunk.index] = chunk.is_weight ? squares : 0;
}

template <class T>
double NetworkSolver<T>::penalty() const {
  return options_.alpha / 2 * std::accumulate(squares_.begin(), squares_.end(), 0.0);
}

template <class T>
void NetworkSolver<T>::end_epoch(std::uint64_t samples_seen) {
  if (!is_adam_ && options_.schedule == RateSchedule::kInverseScaling) {
    // std::pow() differs between C libraries.
    const double log_time = exact_log(static_cast<double>(samples_seen) + 1);
    state_.learning_rate = options_.learning_rate * exact_exp(-options_.power_t * log_time);
  }
}

template <class T>
bool NetworkSolver<T>::reduce_rate() {
  constexpr double kFinalRate = 1e-6;
  constexpr double kDivisor = 5;
  if (is_adam_ || options_.schedule != RateSchedule::kAdaptive ||
      state_.learning_rate <= kFinalRate) {
    return false;
  }
  state_.learning_rate /= kDivisor;
  return true;
}

template <class T>
void NetworkSolver<T>::save() {
  state_.first = first_.parameters();
  if (is_adam_) {
    state_.second = second_.parameters();
  }
}

template class NetworkSolver<float>;
template class NetworkSolver<double>;

}  // namespace gradmill::ml
