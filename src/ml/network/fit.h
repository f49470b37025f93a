// The mini-batch training loop of one network.
#pragma once

#include <functional>
#include <vector>

#include "gradmill/network_types.h"

namespace gradmill::ml {

/// Everything besides the data that determines the rest of a fit.
template <class T>
struct NetworkFit {
  NetworkSpec spec{};
  std::vector<T> parameters{};
  NetworkFitOptions options{};
  NetworkFitState<T> state{};
};

/// Is called after each step. Returning false suspends the fit.
using AfterNetworkStep = std::function<bool(const FitHistory& history, bool ends_epoch)>;

/// Advances `fit` until it finishes or is suspended. The result is bit-identical however often it
/// is suspended. Throws Error(kInvalidInput) if the arguments are inconsistent.
template <class T>
void advance_network_fit(NetworkFit<T>& fit,
                         const NetworkData<T>& data,
                         int threads,
                         const AfterNetworkStep& after_step);

}  // namespace gradmill::ml
