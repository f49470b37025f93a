// The layer sizes of an MLP and the layout of its flat parameter vector.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace gradmill::ml {

/// Limits on network size. They reject mistaken or malicious input before memory is allocated.
inline constexpr std::size_t kLayersMax = 64;
inline constexpr std::uint32_t kUnitsMax = 65'536;
inline constexpr std::uint64_t kParametersMax = 100'000'000;

/// The width of each layer of an MLP, from input to output. For example, {16, 24, 26} has 16
/// features, 24 hidden units and 26 outputs.
struct Topology {
  std::vector<std::uint32_t> units;

  [[nodiscard]] std::uint32_t features() const { return units.front(); }
  [[nodiscard]] std::uint32_t outputs() const { return units.back(); }
  /// Returns the number of classes of a classifier, which equals the width of its output layer.
  [[nodiscard]] std::uint32_t classes() const { return units.back(); }
  /// Returns the number of weight layers: the hidden layers plus the output layer.
  [[nodiscard]] std::size_t layers() const { return units.size() - 1; }
  friend bool operator==(const Topology&, const Topology&) = default;
};

/// The location of one layer in the flat parameter vector: `layers.N.weight` [out, in], followed by
/// `layers.N.bias` [out].
struct LayerView {
  std::uint32_t in = 0;
  std::uint32_t out = 0;
  /// The index in the flat parameter vector of the layer's row-major [out, in] weight matrix.
  std::size_t weight = 0;
  std::size_t bias = 0;  ///< The index in the flat parameter vector of the layer's first bias.
};

/// Returns the number of weights and biases, or 0 if the topology is invalid: it exceeds a size
/// limit, has an empty layer, or lacks an input or output layer.
[[nodiscard]] std::uint64_t parameter_count(const Topology& topology);

/// Returns the location of every layer in the flat parameter vector, from input to output. Model
/// files use the same order. The topology must be valid.
[[nodiscard]] std::vector<LayerView> layer_views(const Topology& topology);

/// Formats the layer sizes, such as 16-24-26.
[[nodiscard]] std::string topology_text(const Topology& topology);

/// Returns the floating-point operations per sample of one forward and backward pass, counting
/// only the matrix products.
[[nodiscard]] double pass_flop(const Topology& topology);

}  // namespace gradmill::ml
