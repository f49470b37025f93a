#include "ml/learners/mlp/mlp_member.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "base/check.h"
#include "base/error.h"
#include "ml/config/activation_name.h"
#include "ml/inference/member_settings.h"
#include "ml/inputs/periodic_embedding.h"
#include "ml/parameter_bytes.h"

namespace gradmill::ml {
namespace {

constexpr const char* kEmbeddingTensor = "embedding";
constexpr const char* kExponentsTensor = "embedding.exponents";
constexpr const char* kCodesTensor = "embedding.codes";
constexpr const char* kStatisticsTensor = "statistics";
constexpr const char* kPeriodicPrefix = "periodic.";

std::string layer_tensor_name(std::size_t layer, const char* part) {
  return fmt::format("layers.{}.{}", layer, part);
}

/// Returns the number of layers that a network with the tensor `name` has at least.
std::size_t layers_implied_by(const std::string& name) {
  if (name == kEmbeddingTensor || name == kExponentsTensor || name == kCodesTensor ||
      name == kStatisticsTensor || name.starts_with(kPeriodicPrefix)) {
    return 0;
  }
  for (std::size_t n = 0; n < kLayersMax; ++n) {
    if (name == layer_tensor_name(n, "weight") || name == layer_tensor_name(n, "bias")) {
      return n + 1;
    }
  }
  throw invalid_input(fmt::format(
      "'{}' is not a valid tensor name; expected layers.N.weight or layers.N.bias", name));
}

const Tensor& required_tensor(std::span<const Tensor> tensors, const std::string& name) {
  const auto found = std::ranges::find(tensors, name, &Tensor::name);
  if (found == tensors.end()) {
    throw invalid_input(name + " is missing");
  }
  return *found;
}

void check_layer_shape(const Tensor& tensor, std::size_t rank) {
  if (tensor.shape.size() != rank) {
    throw invalid_input(tensor.name + " needs shape " + (rank == 1 ? "[out]" : "[out, in]"));
  }
  for (const std::uint64_t units : tensor.shape) {
    if (units == 0 || units > kUnitsMax) {
      throw invalid_input(fmt::format(
          "{} has {} in its shape; 1 to {} are allowed", tensor.name, units, kUnitsMax));
    }
  }
}

/// Lists a network's tensors, without data, in the order of its flat parameter vector.
std::vector<Tensor> network_tensors(const MemberSpec& spec, Precision precision) {
  const TensorType type = precision == Precision::kFloat ? TensorType::kFloat : TensorType::kDouble;
  const std::vector<std::uint32_t>& units = spec.topology.units;
  std::vector<Tensor> all;
  for (std::size_t n = 0; n < spec.topology.layers(); ++n) {
    all.push_back({layer_tensor_name(n, "weight"), type, {units[n + 1], units[n]}});
    all.push_back({layer_tensor_name(n, "bias"), type, {units[n + 1]}});
  }
  if (const std::uint32_t numbers = spec.inputs.periodic_fields(); numbers > 0) {
    const std::string prefix = kPeriodicPrefix;
    all.push_back({prefix + "frequency", type, {numbers, kFrequencies}});
    all.push_back({prefix + "phase", type, {numbers, kFrequencies}});
    all.push_back({prefix + "weight", type, {numbers, spec.inputs.periodic_width, kFrequencies}});
  }
  if (const std::uint32_t rows = spec.inputs.embedding_rows(); rows > 0) {
    all.push_back({kEmbeddingTensor, type, {rows, units[1]}});
  }
  if (const std::size_t size = spec.inputs.statistics_size(); size > 0) {
    all.push_back(
        {kStatisticsTensor, type, {size / spec.inputs.statistics, spec.inputs.statistics}});
  }
  return all;
}

/// Replaces the embeddings among `tensors` by views of their `packed` form.
std::vector<Tensor> with_packed(std::vector<Tensor> tensors, const PackedEmbeddings& packed) {
  const auto at = std::ranges::find(tensors, kEmbeddingTensor, &Tensor::name);
  require_input(at != tensors.end(), "a member's input layout does not match its tensors");
  const std::uint64_t rows = at->shape[0];
  const std::uint64_t units = at->shape[1];
  *at = {kCodesTensor, TensorType::kByte, {packed.codes.size() / units, units}, packed.codes};
  tensors.insert(at, {kExponentsTensor, TensorType::kByte, {rows}, packed.exponents});
  return tensors;
}

std::string unpacked_bytes(const MemberSpec& spec, const PackedEmbeddings& packed) {
  std::vector<float> values(spec.embedding_size());
  packed.unpack(values);
  return bytes_from<float>(values);
}

/// `spec` still lacks its topology.
MemberPtr load_network(const Problem& problem,
                       MemberSpec spec,
                       Activation activation,
                       std::span<const Tensor> tensors) {
  spec.topology = topology_of(tensors);
  if ((!spec.inputs.empty() && spec.inputs.dense_inputs() != spec.topology.features()) ||
      spec.row_width() != problem.row_width || spec.topology.outputs() != problem.outputs) {
    throw invalid_input("a member's layers do not match the model's inputs or outputs");
  }
  if (spec.parameter_size() > kParametersMax) {
    throw invalid_input(fmt::format("a member has more than {} parameters", kParametersMax));
  }
  if (activation == Activation::kMlPy && spec.topology.layers() != 2) {
    throw invalid_input("activation ml-py requires exactly one hidden layer");
  }
  const Precision precision =
      tensors.front().type == TensorType::kDouble ? Precision::kDouble : Precision::kFloat;
  std::vector<Tensor> expected = network_tensors(spec, precision);
  std::optional<PackedEmbeddings> packed;
  if (precision == Precision::kFloat &&
      std::ranges::contains(tensors, kCodesTensor, &Tensor::name)) {
    packed = {std::string(required_tensor(tensors, kExponentsTensor).data),
              std::string(required_tensor(tensors, kCodesTensor).data)};
    expected = with_packed(std::move(expected), *packed);
  }
  for (const Tensor& wanted : expected) {
    const Tensor& tensor = required_tensor(tensors, wanted.name);
    if (tensor.type != wanted.type) {
      throw invalid_input(tensor.name + " has the wrong dtype; use float32 or float64 throughout");
    }
    if (tensor.shape != wanted.shape || tensors.size() != expected.size()) {
      throw invalid_input("a member's input layout does not match its tensors");
    }
  }
  std::string parameters;
  parameters.reserve(spec.parameter_size() * element_bytes(precision));
  for (const Tensor& wanted : expected) {
    if (wanted.name == kCodesTensor) {
      parameters += unpacked_bytes(spec, *packed);
    } else if (wanted.name != kExponentsTensor) {
      parameters += required_tensor(tensors, wanted.name).data;
    }
  }
  return std::make_shared<MlpMember>(
      std::move(spec), activation, precision, std::move(parameters), std::move(packed));
}

template <class T>
std::string with_added_values(std::string_view bytes,
                              std::size_t first,
                              std::span<const double> added) {
  std::vector<T> parameters = parameters_from<T>(bytes);
  for (std::size_t k = 0; k < added.size(); ++k) {
    parameters[first + k] += static_cast<T>(added[k]);
  }
  return bytes_from<T>(parameters);
}

}  // namespace

MlpMember::MlpMember(MemberSpec spec,
                     Activation activation,
                     Precision precision,
                     std::string parameters,
                     std::optional<PackedEmbeddings> packed)
    : spec_(std::move(spec)),
      activation_(activation),
      precision_(precision),
      parameters_(std::move(parameters)),
      packed_(std::move(packed)) {
  GRADMILL_CHECK(parameters_.empty() ||
                 parameters_.size() == spec_.parameter_size() * element_bytes(precision_));
}

MemberLoader MlpMember::loader(const Problem& problem, const MemberSettings& settings) {
  if (!settings.contains("activation")) {
    throw invalid_input(
        "it does not specify an activation; add it with `gradmill model import --activation NAME`");
  }
  MemberSettings shared = settings;
  const auto function = std::ranges::find(kActivationNames, settings.at("activation"));
  if (function != kActivationNames.end()) {
    shared.erase("activation");  // Otherwise it is reported like any unsupported setting.
  }
  MemberSpec spec;
  read_member_settings(shared, spec.inputs, spec.output);
  const auto activation = static_cast<Activation>(function - kActivationNames.begin());
  return [&problem, spec = std::move(spec), activation](std::span<const Tensor> stored) {
    return load_network(problem, spec, activation, stored);
  };
}

MemberSettings MlpMember::settings() const {
  MemberSettings all = member_settings(spec_.inputs, spec_.output);
  all["activation"] = name_of(activation_);
  return all;
}

MemberDescription MlpMember::description() const {
  return {topology_text(spec_.topology),
          {{"activation", std::string(name_of(activation_))},
           {"precision", precision_ == Precision::kFloat ? "float" : "double"}}};
}

std::vector<Tensor> MlpMember::tensors() const {
  return packed_ ? with_packed(unpacked_tensors(), *packed_) : unpacked_tensors();
}

std::vector<Tensor> MlpMember::unpacked_tensors() const {
  std::vector<Tensor> all = network_tensors(spec_, precision_);
  std::string_view rest = parameters_;
  for (Tensor& tensor : all) {
    tensor.data = rest.substr(0, tensor.bytes());
    rest.remove_prefix(tensor.data.size());
  }
  return all;
}

MemberPtr MlpMember::with_logit_offsets(std::span<const double> offsets) const {
  const auto add =
      precision_ == Precision::kFloat ? &with_added_values<float> : &with_added_values<double>;
  const std::size_t bias = layer_views(spec_.topology).back().bias;
  return std::make_shared<MlpMember>(
      spec_, activation_, precision_, add(parameters_, bias, offsets), packed_);
}

MemberPtr make_mlp_member(const TrainingConfig& config, std::string parameters) {
  const MemberSpec spec = member_spec(config);
  std::optional<PackedEmbeddings> packed;
  if (config.embeddings_kept > 0 && spec.embedding_size() > 0 && !parameters.empty()) {
    const std::size_t first = spec.dense_size() * sizeof(float);
    const std::size_t size = spec.embedding_size() * sizeof(float);
    packed = PackedEmbeddings::of(
        parameters_from<float>(std::string_view(parameters).substr(first, size)),
        spec.topology.units[1]);
    parameters.replace(first, size, unpacked_bytes(spec, *packed));
  }
  return std::make_shared<MlpMember>(
      spec, config.activation, config.precision, std::move(parameters), std::move(packed));
}

Topology topology_of(std::span<const Tensor> tensors) {
  std::size_t layers = 0;
  for (const Tensor& tensor : tensors) {
    layers = std::max(layers, layers_implied_by(tensor.name));
  }
  Topology topology;
  for (std::size_t n = 0; n < layers; ++n) {
    const Tensor& weight = required_tensor(tensors, layer_tensor_name(n, "weight"));
    const Tensor& bias = required_tensor(tensors, layer_tensor_name(n, "bias"));
    check_layer_shape(weight, 2);
    check_layer_shape(bias, 1);
    if (n == 0) {
      topology.units.push_back(static_cast<std::uint32_t>(weight.shape[1]));
    } else if (weight.shape[1] != topology.units.back()) {
      throw invalid_input(weight.name + " does not match the shape of " +
                          layer_tensor_name(n - 1, "bias"));
    }
    if (bias.shape[0] != weight.shape[0]) {
      throw invalid_input(bias.name + " does not match the shape of " + weight.name);
    }
    topology.units.push_back(static_cast<std::uint32_t>(weight.shape[0]));
  }
  if (parameter_count(topology) == 0) {
    throw invalid_input(
        fmt::format("it has no layers, or more than {} parameters", kParametersMax));
  }
  return topology;
}

}  // namespace gradmill::ml
