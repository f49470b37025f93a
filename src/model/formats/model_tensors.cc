#include "model/formats/model_tensors.h"

#include <algorithm>
#include <cstring>
#include <tuple>
#include <utility>

#include "base/formats/text.h"
#include "base/number.h"
#include "model/formats/model_file.h"

namespace gradmill::formats {
namespace {

constexpr std::string_view kFormatPrefix = "gradmill ";

/// Returns whether the IEEE 754 value at `bytes` is finite, that is, its exponent is not all ones.
template <typename Bits>
bool is_finite(const char* bytes, Bits exponent) {
  Bits value = 0;
  std::memcpy(&value, bytes, sizeof value);
  return (value & exponent) != exponent;
}

}  // namespace

std::string TensorInfo::name() const {
  const std::string prefix = member ? "members." + std::to_string(*member) + '.' : "";
  if (is_lookup_table()) {
    return prefix + (kind == TensorKind::kEmbedding ? "embedding" : "statistics");
  }
  return prefix + tensor_name(layer, kind == TensorKind::kBias);
}

std::uint64_t TensorInfo::bytes() const {
  std::uint64_t bytes = ml::element_bytes(precision);
  for (const std::uint32_t units : shape) {
    bytes *= units;
  }
  return bytes;
}

Error not_a_model(const std::string& name, const std::string& why) {
  return invalid_input(name + ": is not a model: " + why);
}

std::string tensor_name(std::size_t layer, bool bias) {
  return "layers." + std::to_string(layer) + (bias ? ".bias" : ".weight");
}

TensorInfo parse_tensor_name(std::string_view key, const std::string& name) {
  constexpr std::string_view kMemberPrefix = "members.";
  constexpr std::string_view kPrefix = "layers.";
  const std::string_view whole = key;
  TensorInfo tensor;
  if (key.starts_with(kMemberPrefix)) {
    key.remove_prefix(kMemberPrefix.size());
    tensor.member = parse_integer<std::uint32_t>(key.substr(0, key.find('.')));
    key.remove_prefix(key.find('.') + 1);
  }
  const std::size_t dot = key.rfind('.');
  if (key.starts_with(kPrefix) && dot >= kPrefix.size()) {
    tensor.layer =
        parse_integer<std::uint32_t>(key.substr(kPrefix.size(), dot - kPrefix.size())).value_or(0);
    tensor.kind = key.ends_with(".bias") ? TensorKind::kBias : TensorKind::kWeight;
  } else {
    tensor.kind = key == "embedding" ? TensorKind::kEmbedding : TensorKind::kStatistics;
  }
  if (tensor.layer < ml::kLayersMax && tensor.member < kFileMembersMax && whole == tensor.name()) {
    return tensor;
  }
  throw not_a_model(
      name,
      in_quotes(whole) + " is not a valid tensor name; expected layers.N.weight or layers.N.bias");
}

void set_shape(TensorInfo& tensor, std::span<const std::uint64_t> shape, const std::string& name) {
  if (shape.size() != tensor.rank()) {
    throw not_a_model(
        name, tensor.name() + " needs shape " + (tensor.rank() == 1 ? "[out]" : "[out, in]"));
  }
  const std::uint64_t limit = tensor.is_lookup_table() ? ml::kParametersMax : ml::kUnitsMax;
  for (const std::uint64_t units : shape) {
    if (units == 0 || units > limit) {
      throw not_a_model(name,
                        tensor.name() + " has " + std::to_string(units) + " in its shape; 1 to " +
                            std::to_string(limit) + " are allowed");
    }
    tensor.shape.push_back(static_cast<std::uint32_t>(units));
  }
}

bool in_file_order(const TensorInfo& a, const TensorInfo& b) {
  return std::tuple(a.member, a.is_lookup_table(), a.layer, a.kind) <
         std::tuple(b.member, b.is_lookup_table(), b.layer, b.kind);
}

ml::Topology topology_of(std::span<const TensorInfo> tensors, const std::string& name) {
  ml::Topology topology;
  for (std::size_t i = 0; i < tensors.size() || i % 2 != 0; ++i) {
    const std::size_t layer = i / 2;
    const bool bias = i % 2 != 0;
    if (i == tensors.size() || tensors[i].layer != layer ||
        (tensors[i].kind == TensorKind::kBias) != bias) {
      throw not_a_model(name, tensor_name(layer, bias) + " is missing");
    }
    const TensorInfo& tensor = tensors[i];
    if (tensor.precision != tensors.front().precision) {
      throw not_a_model(name,
                        tensor.name() + " has a different dtype from " + tensors.front().name());
    }
    const std::uint32_t shared_dimension = bias ? tensor.shape[0] : tensor.shape[1];
    if (topology.units.empty()) {
      topology.units.push_back(shared_dimension);
    } else if (shared_dimension != topology.units.back()) {
      throw not_a_model(name,
                        tensor.name() + " does not match the shape of " + tensors[i - 1].name());
    }
    if (!bias) {
      topology.units.push_back(tensor.shape[0]);
    }
  }
  if (ml::parameter_count(topology) == 0) {
    throw not_a_model(
        name,
        "it has no layers, or more than " + std::to_string(ml::kParametersMax) + " parameters");
  }
  return topology;
}

void check_model_format(const std::map<std::string, std::string>& metadata,
                        const std::string& name) {
  const auto format = metadata.find("format");
  if (format != metadata.end() && format->second.starts_with(kFormatPrefix) &&
      format->second != kNetworkFormat && format->second != kTableModelFormat &&
      format->second != kPretrainedFormat && format->second != kMemberSpecFormat) {
    throw not_a_model(name,
                      "its format is " + in_quotes(format->second) +
                          ", but this release supports only " + in_quotes(kNetworkFormat) + ", " +
                          in_quotes(kTableModelFormat) + ", " + in_quotes(kPretrainedFormat) +
                          " and " + in_quotes(kMemberSpecFormat));
  }
}

ml::Objective objective_of(const std::map<std::string, std::string>& metadata,
                           const std::string& name) {
  const auto text = metadata.find("objective");
  if (text == metadata.end()) {
    return ml::Objective::kCrossEntropy;
  }
  const auto& names = ml::kObjectiveNames;
  const auto found = std::find(names.begin(), names.end(), text->second);
  if (found == names.end()) {
    throw not_a_model(name, "its objective " + in_quotes(text->second) + " is not supported");
  }
  return static_cast<ml::Objective>(found - names.begin());
}

void check_deviation(std::span<const double> deviation, const std::string& name) {
  if (!std::all_of(deviation.begin(), deviation.end(), [](double value) { return value > 0; })) {
    throw not_a_model(name, "its standard deviations must all be positive");
  }
}

std::optional<std::size_t> find_non_finite(std::string_view data, ml::Precision precision) {
  const std::size_t element = ml::element_bytes(precision);
  for (std::size_t offset = 0; offset < data.size(); offset += element) {
    const char* at = data.data() + offset;
    const bool finite = precision == ml::Precision::kFloat
                            ? is_finite<std::uint32_t>(at, 0x7F800000U)
                            : is_finite<std::uint64_t>(at, 0x7FF0000000000000U);
    if (!finite) {
      return offset / element;
    }
  }
  return std::nullopt;
}

}  // namespace gradmill::formats
