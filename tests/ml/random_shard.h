// Synthetic shards and parameters, reproducible from a seed on every platform.
#pragma once

#include <cstddef>
#include <cstdint>
#include <random>
#include <utility>
#include <vector>

#include "ml/shard.h"
#include "ml/topology.h"

namespace gradmill::ml {

/// A portable seeded generator. It avoids the standard distributions, which vary between libraries.
class Draw {
 public:
  explicit Draw(std::uint32_t seed) : generator_(seed) {}
  /// Returns a uniform value in [low, high) with 24 bits of resolution.
  double between(double low, double high) {
    const auto step = static_cast<std::uint32_t>(generator_() >> 8U);
    return low + (high - low) * (step / 16777216.0);
  }
  /// Returns a uniform integer in [0, end). `end` must be much smaller than 2^24.
  std::uint32_t below(std::uint32_t end) { return static_cast<std::uint32_t>(between(0, end)); }

 private:
  std::mt19937 generator_;
};

/// Returns a shard with features uniform in [-1, 1) and labels uniform in [0, classes).
inline Shard random_shard(std::uint32_t rows,
                          std::uint32_t features,
                          std::uint32_t classes,
                          std::uint32_t seed) {
  Draw draw(seed);
  Shard shard;
  shard.rows = rows;
  shard.features = features;
  shard.classes = classes;
  std::vector<float> values(std::size_t{rows} * features);
  for (float& value : values) {
    value = static_cast<float>(draw.between(-1, 1));
  }
  shard.values = std::move(values);
  for (std::uint32_t row = 0; row < rows; ++row) {
    shard.labels.push_back(static_cast<std::uint16_t>(draw.below(classes)));
  }
  return shard;
}

/// Returns a random shard with the feature and class counts of `topology`.
inline Shard random_shard(std::uint32_t rows, const Topology& topology, std::uint32_t seed) {
  return random_shard(rows, topology.features(), topology.classes(), seed);
}

/// Returns parameters uniform in [-range, range).
template <class T>
std::vector<T> random_parameters(const Topology& topology, double range, std::uint32_t seed) {
  Draw draw(seed);
  std::vector<T> parameters(parameter_count(topology));
  for (T& parameter : parameters) {
    parameter = static_cast<T>(draw.between(-range, range));
  }
  return parameters;
}

}  // namespace gradmill::ml
