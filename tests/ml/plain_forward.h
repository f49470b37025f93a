// An independent double-precision forward pass for tests. It shares only the dropout mask with the
// kernels and with gradient_reference().
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <span>
#include <vector>

#include "ml/gradient/dropout.h"
#include "ml/shard.h"
#include "ml/topology.h"
#include "ml/training_config.h"

namespace gradmill::ml {

/// The result of the forward pass for one row.
struct PlainRow {
  std::vector<double> logits;
  double min_abs_preactivation = 1e9;  ///< The smallest absolute pre-activation of any hidden unit.
};

inline double plain_unit(Activation activation, double sum) {
  switch (activation) {
    case Activation::kRelu:
      return std::max(sum, 0.0);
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
PlainRow plain_forward(const Topology& topology,
                       Activation activation,
                       const Shard& shard,
                       std::size_t row,
                       const std::vector<T>& parameters,
                       const Dropout& dropout = {}) {
  PlainRow result;
  for (std::size_t i = 0; i < shard.features; ++i) {
    result.logits.push_back(static_cast<double>(shard.value(row, i)));
  }
  std::size_t number = 0;
  for (const LayerView& layer : layer_views(topology)) {
    std::vector<double> sums(layer.out);
    for (std::size_t o = 0; o < layer.out; ++o) {
      sums[o] = static_cast<double>(parameters[layer.bias + o]);
      for (std::size_t i = 0; i < layer.in; ++i) {
        sums[o] +=
            static_cast<double>(parameters[layer.weight + o * layer.in + i]) * result.logits[i];
      }
    }
    if (layer.bias + layer.out < parameters.size()) {
      for (double& sum : sums) {
        result.min_abs_preactivation = std::min(result.min_abs_preactivation, std::fabs(sum));
        sum = plain_unit(activation, sum);
      }
      dropout.apply(std::span(sums), 0, number++, row);
    }
    result.logits = sums;
  }
  return result;
}

}  // namespace gradmill::ml
