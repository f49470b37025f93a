// Helpers that compute losses and gradients with each kernel and with the reference implementation.
// All gradients use the layout of layer_views().
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "ml/gradient/batch_kernel.h"
#include "ml/gradient/block_kernel.h"
#include "ml/gradient/gradient_reference.h"
#include "ml/plain_forward.h"
#include "ml/random_shard.h"

namespace gradmill::ml {

inline constexpr Activation kActivations[] = {
    Activation::kRelu, Activation::kTanh, Activation::kSigmoid, Activation::kMlPy};

inline const char* name_of(Activation activation) {
  switch (activation) {
    case Activation::kRelu:
      return "relu";
    case Activation::kTanh:
      return "tanh";
    case Activation::kSigmoid:
      return "sigmoid";
    case Activation::kMlPy:
      return "ml-py";
  }
  return "?";
}

struct Net {
  Topology topology;
  Activation activation = Activation::kRelu;
  double label_smoothing = 0;
  Dropout dropout{};

  /// Returns whether the network has no regularisation, as BlockKernel requires.
  [[nodiscard]] bool is_plain() const { return label_smoothing == 0 && dropout.is_disabled(); }
};

inline std::string name_of(const Net& net, std::uint32_t rows) {
  std::string name = name_of(net.activation);
  for (const std::uint32_t units : net.topology.units) {
    name += " " + std::to_string(units);
  }
  return name + ", smoothing " + std::to_string(net.label_smoothing) + ", rows " +
         std::to_string(rows);
}

template <class T>
struct Gradient {
  double loss = 0;
  std::vector<T> negative_gradient;
  friend bool operator==(const Gradient&, const Gradient&) = default;
};

inline Gradient<double> reference_gradient(const Net& net,
                                           const Shard& shard,
                                           const std::vector<double>& parameters) {
  Gradient<double> result{0, std::vector<double>(parameters.size())};
  result.loss = gradient_reference<double>(net.topology,
                                           net.activation,
                                           {net.label_smoothing, net.dropout},
                                           shard,
                                           parameters,
                                           result.negative_gradient);
  return result;
}

/// Computes the reference gradient of float parameters in double precision.
inline Gradient<double> reference_gradient(const Net& net,
                                           const Shard& shard,
                                           const std::vector<float>& parameters) {
  return reference_gradient(net, shard, std::vector<double>(parameters.begin(), parameters.end()));
}

template <class T>
Gradient<T> block_gradient(const Net& net,
                           const Shard& shard,
                           const std::vector<T>& parameters,
                           int threads = 1,
                           const Kernels& set = kernels()) {
  Gradient<T> result{0, std::vector<T>(parameters.size(), T(99))};
  BlockKernel<T> kernel(net.topology, net.activation, threads, set);
  result.loss = kernel.pass(SampleBlocks<T>(shard, {}), parameters, result.negative_gradient);
  return result;
}

/// Returns the classes that `kernel` predicts for `samples`.
template <class Kernel, class Samples, class Parameters>
std::vector<std::int32_t> predicted_classes(Kernel& kernel,
                                            const Samples& samples,
                                            const Parameters& parameters) {
  std::vector<std::int32_t> classes(samples.rows());
  kernel.classify(samples, parameters, classes);
  return classes;
}

inline std::vector<std::uint32_t> all_rows(const Shard& shard) {
  std::vector<std::uint32_t> rows(shard.rows);
  std::iota(rows.begin(), rows.end(), 0U);
  return rows;
}

/// Returns the loss and gradient of the given rows without updating the parameters.
template <class T>
Gradient<T> kernel_gradient(GradientKernel<T>&& kernel,
                            const Shard& shard,
                            const std::vector<std::uint32_t>& rows,
                            const std::vector<T>& parameters,
                            const Dropout& dropout = {}) {
  AlignedArray<T> block(kernel.size());
  AlignedArray<T> negative_gradient(kernel.size());
  std::fill_n(negative_gradient.data(), negative_gradient.size(), T(99));
  kernel.import_parameters(parameters, block.data());
  Gradient<T> result{0, std::vector<T>(parameters.size(), T(99))};
  result.loss = kernel.batch(
      SampleRows<T>(shard, {}),
      rows,
      block.data(),
      negative_gradient.data(),
      [](const auto& /*chunk*/) {},
      dropout);
  kernel.export_parameters(negative_gradient.data(), result.negative_gradient);
  return result;
}

template <class T>
Gradient<T> batch_gradient(const Net& net,
                           const Shard& shard,
                           const std::vector<std::uint32_t>& rows,
                           const std::vector<T>& parameters,
                           int threads = 1,
                           const Kernels& set = kernels()) {
  return kernel_gradient<T>(
      BatchKernel<T>(net.topology, net.activation, net.label_smoothing, threads, set),
      shard,
      rows,
      parameters,
      net.dropout);
}

/// Copies the given rows of `shard` into a new shard.
inline Shard shard_of_rows(const Shard& shard, const std::vector<std::uint32_t>& rows) {
  Shard result = shard;
  result.rows = static_cast<std::uint32_t>(rows.size());
  result.labels.clear();
  std::vector<float> values;
  for (const std::uint32_t row : rows) {
    result.labels.push_back(shard.labels[row]);
    for (std::size_t feature = 0; feature < shard.features; ++feature) {
      values.push_back(shard.value(row, feature));
    }
  }
  result.values = std::move(values);
  return result;
}

/// Returns random parameters scaled so that every layer's pre-activations are of order 1.
template <class T>
std::vector<T> scaled_parameters(const Topology& topology, std::uint32_t seed) {
  Draw draw(seed);
  std::vector<T> parameters(parameter_count(topology));
  for (const LayerView& layer : layer_views(topology)) {
    const double range = 2.5 / std::sqrt(layer.in);
    for (std::size_t k = layer.weight; k < layer.bias; ++k) {
      parameters[k] = static_cast<T>(draw.between(-range, range));
    }
    for (std::size_t k = layer.bias; k < layer.bias + layer.out; ++k) {
      parameters[k] = static_cast<T>(draw.between(-1, 1));
    }
  }
  return parameters;
}

/// Returns a relative rounding error bound: one machine epsilon per unit and per row.
template <class T>
double rounding(const Topology& topology, std::uint32_t rows) {
  const double terms =
      std::accumulate(topology.units.begin(), topology.units.end(), static_cast<double>(rows));
  return terms * static_cast<double>(std::numeric_limits<T>::epsilon());
}

/// Returns a random shard whose pre-activations are too far from zero for rounding to flip a sign.
template <class T>
Shard shard_off_kinks(std::uint32_t rows,
                      const Net& net,
                      const std::vector<T>& parameters,
                      std::uint32_t seed) {
  Shard shard = random_shard(rows, net.topology, seed);
  Draw draw(seed + 1);
  const double margin = 10 * rounding<T>(net.topology, 1);
  for (std::uint32_t row = 0; row < rows; ++row) {
    while (plain_forward(net.topology, net.activation, shard, row, parameters, net.dropout)
               .min_abs_preactivation < margin) {
      for (std::size_t feature = 0; feature < shard.features; ++feature) {
        std::get<std::vector<float>>(shard.values)[row * shard.features + feature] =
            static_cast<float>(draw.between(-1, 1));
      }
    }
  }
  return shard;
}

/// Expects a gradient to match the reference within rounding error, relative to each layer's
/// largest element (at least 1). In double precision, a missing or duplicated row far exceeds this
/// tolerance.
template <class T>
void expect_near_reference(const Gradient<T>& actual,
                           const Gradient<double>& expected,
                           const Topology& topology,
                           std::uint32_t rows) {
  const double tolerance = rounding<T>(topology, rows);
  EXPECT_NEAR(actual.loss, expected.loss, tolerance * std::max(1.0, expected.loss));
  for (const LayerView& layer : layer_views(topology)) {
    const std::size_t end = layer.bias + layer.out;
    double largest = 1;
    for (std::size_t k = layer.weight; k < end; ++k) {
      largest = std::max(largest, std::fabs(expected.negative_gradient[k]));
    }
    for (std::size_t k = layer.weight; k < end; ++k) {
      ASSERT_NEAR(static_cast<double>(actual.negative_gradient[k]),
                  expected.negative_gradient[k],
                  tolerance * largest)
          << "parameter " << k;
    }
  }
}

}  // namespace gradmill::ml
