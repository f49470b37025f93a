#include "ml/gradient/gradient_reference.h"

#include <algorithm>
#include <cmath>
#include <vector>

namespace gradmill::ml {
namespace {

template <class T>
T activate(Activation activation, T sum) {
  switch (activation) {
    case Activation::kRelu:
      return std::max(sum, T(0));
    case Activation::kTanh:
      return std::tanh(sum);
    case Activation::kSigmoid:
      return 1 / (1 + std::exp(-sum));
    case Activation::kMlPy:
      return sum;
  }
  return sum;
}

template <class T>
T derivative(Activation activation, T sum) {
  const T output = activate(activation, sum);
  switch (activation) {
    case Activation::kRelu:
    case Activation::kMlPy:
      return sum >= 0 ? T(1) : T(0);
    case Activation::kTanh:
      return 1 - output * output;
    case Activation::kSigmoid:
      return output * (1 - output);
  }
  return 0;
}

/// Returns the dropout multiplier of every unit for one row, indexed [layer][unit].
template <class T>
std::vector<std::vector<T>> dropout_factors(const Topology& topology,
                                            const Dropout& dropout,
                                            std::size_t row) {
  std::vector<std::vector<T>> factors;
  for (const LayerView& layer : layer_views(topology)) {
    factors.emplace_back(layer.out, T(1));
    if (factors.size() < topology.layers()) {
      dropout.apply(std::span(factors.back()), 0, factors.size() - 1, row);
    }
  }
  return factors;
}

/// Returns the pre-activations for one row, indexed [layer][unit]. The last layer holds the logits.
template <class T>
std::vector<std::vector<T>> forward_reference(const Topology& topology,
                                              Activation activation,
                                              std::span<const T> parameters,
                                              const std::vector<std::vector<T>>& factors,
                                              std::vector<T> input) {
  std::vector<std::vector<T>> sums;
  for (const LayerView& layer : layer_views(topology)) {
    const std::vector<T>& factor = factors[sums.size()];
    std::vector<T> sum(layer.out);
    for (std::size_t o = 0; o < layer.out; ++o) {
      sum[o] = parameters[layer.bias + o];
      for (std::size_t i = 0; i < layer.in; ++i) {
        sum[o] += parameters[layer.weight + o * layer.in + i] * input[i];
      }
    }
    input.resize(sum.size());
    std::transform(sum.begin(), sum.end(), factor.begin(), input.begin(), [&](T value, T times) {
      return activate(activation, value) * times;
    });
    sums.push_back(std::move(sum));
  }
  return sums;
}

template <class T>
std::vector<T> row_of(const Shard& shard, std::size_t row) {
  std::vector<T> values(shard.features);
  for (std::size_t feature = 0; feature < shard.features; ++feature) {
    values[feature] = static_cast<T>(shard.value(row, feature));
  }
  return values;
}

template <class T>
std::vector<T> softmax(std::vector<T> logits) {
  const T top = *std::max_element(logits.begin(), logits.end());
  T sum = 0;
  for (T& value : logits) {
    value = std::exp(value - top);
    sum += value;
  }
  for (T& value : logits) {
    value /= sum;
  }
  return logits;
}

}  // namespace

template <class T>
double gradient_reference(const Topology& topology,
                          Activation activation,
                          const Regularization& regularization,
                          const Shard& shard,
                          std::span<const T> parameters,
                          std::span<T> negative_gradient) {
  const double label_smoothing = regularization.label_smoothing;
  const double off = label_smoothing / topology.classes();
  const std::vector<LayerView> layers = layer_views(topology);
  std::fill(negative_gradient.begin(), negative_gradient.end(), T(0));
  double loss = 0;
  for (std::size_t row = 0; row < shard.rows; ++row) {
    const std::vector<T> features = row_of<T>(shard, row);
    const auto factors = dropout_factors<T>(topology, regularization.dropout, row);
    const auto sums = forward_reference(topology, activation, parameters, factors, features);
    std::vector<T> delta(topology.outputs());
    if (shard.target_count > 0) {
      for (std::size_t k = 0; k < delta.size(); ++k) {
        delta[k] = static_cast<T>(shard.targets[row * shard.target_count + k]) - sums.back()[k];
        loss += static_cast<double>(delta[k]) * static_cast<double>(delta[k]) / 2;
      }
    } else {
      const std::vector<T> probabilities = softmax(sums.back());
      loss -= std::log(probabilities[shard.labels[row]] + 1e-6);
      for (std::size_t c = 0; c < delta.size(); ++c) {
        const double target = off + (c == shard.labels[row] ? 1 - label_smoothing : 0);
        delta[c] = static_cast<T>(target) - probabilities[c];
      }
    }
    for (std::size_t n = layers.size(); n-- > 0;) {
      const LayerView& layer = layers[n];
      std::vector<T> back(layer.in);
      for (std::size_t o = 0; o < layer.out; ++o) {
        negative_gradient[layer.bias + o] += delta[o];
        for (std::size_t i = 0; i < layer.in; ++i) {
          const T input =
              n == 0 ? features[i] : activate(activation, sums[n - 1][i]) * factors[n - 1][i];
          negative_gradient[layer.weight + o * layer.in + i] += delta[o] * input;
          back[i] += parameters[layer.weight + o * layer.in + i] * delta[o];
        }
      }
      for (std::size_t i = 0; n > 0 && i < layer.in; ++i) {
        back[i] *= derivative(activation, sums[n - 1][i]) * factors[n - 1][i];
      }
      delta = std::move(back);
    }
  }
  return loss;
}

template <class T>
std::size_t count_errors_reference(const Topology& topology,
                                   Activation activation,
                                   const Shard& shard,
                                   std::span<const T> parameters) {
  std::size_t errors = 0;
  const auto factors = dropout_factors<T>(topology, {}, 0);
  for (std::size_t row = 0; row < shard.rows; ++row) {
    const auto sums =
        forward_reference(topology, activation, parameters, factors, row_of<T>(shard, row));
    const std::vector<T>& logits = sums.back();
    const auto best = std::max_element(logits.begin(), logits.end()) - logits.begin();
    const bool has_probabilities = !std::isnan(softmax(logits).front());
    errors += has_probabilities && static_cast<std::size_t>(best) == shard.labels[row] ? 0U : 1U;
  }
  return errors;
}

template double gradient_reference(const Topology&,
                                   Activation,
                                   const Regularization&,
                                   const Shard&,
                                   std::span<const float>,
                                   std::span<float>);
template double gradient_reference(const Topology&,
                                   Activation,
                                   const Regularization&,
                                   const Shard&,
                                   std::span<const double>,
                                   std::span<double>);
template std::size_t count_errors_reference(const Topology&,
                                            Activation,
                                            const Shard&,
                                            std::span<const float>);
template std::size_t count_errors_reference(const Topology&,
                                            Activation,
                                            const Shard&,
                                            std::span<const double>);

}  // namespace gradmill::ml
