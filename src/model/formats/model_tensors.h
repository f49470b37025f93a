// Tensor naming and validation shared by the model file formats. Throughout this header, the
// parameter `name` is the file name to use in error messages.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "ml/topology.h"
#include "ml/training_config.h"

namespace gradmill::formats {

/// The limit on the networks in a file. An ensemble has one per fold and candidate.
inline constexpr std::uint32_t kFileMembersMax = 512;

enum class TensorKind { kWeight, kBias, kEmbedding, kStatistics };

/// Describes one tensor of a model file's networks.
struct TensorInfo {
  std::size_t layer = 0;  ///< 0 for a lookup table.
  TensorKind kind = TensorKind::kWeight;
  ml::Precision precision = ml::Precision::kFloat;
  /// The tensor's shape: [out, in] for a weight, [out] for a bias, [ids, values] for a table.
  std::vector<std::uint32_t> shape;
  std::optional<std::uint32_t> member{};  ///< Ensemble member index; unset for a single network.

  [[nodiscard]] bool is_lookup_table() const { return kind >= TensorKind::kEmbedding; }
  [[nodiscard]] std::size_t rank() const { return kind == TensorKind::kBias ? 1 : 2; }
  /// Returns the tensor's name in the file, such as "members.0.layers.1.bias".
  [[nodiscard]] std::string name() const;
  /// Returns the size of the tensor's data. The limits of set_shape() prevent overflow.
  [[nodiscard]] std::uint64_t bytes() const;

  friend bool operator==(const TensorInfo&, const TensorInfo&) = default;
};

/// Creates the Error(kInvalidInput) that reports why the file `name` is not a valid model.
[[nodiscard]] Error not_a_model(const std::string& name, const std::string& why);

/// Returns the tensor name "layers.N.weight" or "layers.N.bias".
[[nodiscard]] std::string tensor_name(std::size_t layer, bool bias);

/// Parses a tensor name such as "layers.0.bias", leaving precision and shape unset. Throws
/// Error(kInvalidInput) unless `key` is a canonical name; leading zeros, for example, are rejected.
[[nodiscard]] TensorInfo parse_tensor_name(std::string_view key, const std::string& name);

/// Sets the shape of `tensor`. Throws Error(kInvalidInput) if the rank is wrong or a dimension is
/// outside [1, ml::kUnitsMax], or [1, ml::kParametersMax] in a lookup table.
void set_shape(TensorInfo& tensor, std::span<const std::uint64_t> shape, const std::string& name);

/// Orders tensors as they are stored: by ensemble member, then by layer, weight before bias, and
/// lookup tables last.
[[nodiscard]] bool in_file_order(const TensorInfo& a, const TensorInfo& b);

/// Sorts `tensors` as a model file stores them (by ensemble member, then layer, weight before bias)
/// and returns their descriptions in that order.
template <class Tensor>
[[nodiscard]] std::vector<TensorInfo> sort_into_file_order(std::vector<Tensor>& tensors) {
  std::sort(tensors.begin(), tensors.end(), [](const Tensor& a, const Tensor& b) {
    return in_file_order(a.info, b.info);
  });
  std::vector<TensorInfo> infos;
  infos.reserve(tensors.size());
  for (const Tensor& tensor : tensors) {
    infos.push_back(tensor.info);
  }
  return infos;
}

/// Infers one network's layer sizes from its weights and biases, which must be in file order.
///
/// Throws Error(kInvalidInput) if a tensor is missing or duplicated, adjacent shapes do not match,
/// precisions differ, or the network is too large.
[[nodiscard]] ml::Topology topology_of(std::span<const TensorInfo> tensors,
                                       const std::string& name);

/// Throws Error(kInvalidInput) if the `format` metadata names an unsupported gradmill version.
/// Values written by other tools, such as PyTorch's "pt", are accepted.
void check_model_format(const std::map<std::string, std::string>& metadata,
                        const std::string& name);

/// Returns the training objective recorded in the metadata, defaulting to cross-entropy. Throws
/// Error(kInvalidInput) for an unknown objective.
[[nodiscard]] ml::Objective objective_of(const std::map<std::string, std::string>& metadata,
                                         const std::string& name);

/// Throws Error(kInvalidInput) unless every standard deviation is positive.
void check_deviation(std::span<const double> deviation, const std::string& name);

/// Returns the index of the first NaN or infinite element of `data`, or nullopt if all are finite.
[[nodiscard]] std::optional<std::size_t> find_non_finite(std::string_view data,
                                                         ml::Precision precision);

}  // namespace gradmill::formats
