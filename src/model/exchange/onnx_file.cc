#include "model/exchange/onnx_file.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>
#include <onnx/onnx_pb.h>

#include "base/check.h"
#include "base/error.h"
#include "base/plain_text.h"
#include "gradmill/options.h"
#include "ml/parameter_bytes.h"
#include "model/exchange/onnx_encoder.h"
#include "model/exchange/onnx_graph.h"
#include "model/exchange/onnx_inputs.h"
#include "model/formats/model_tensors.h"

namespace gradmill::exchange {
namespace {

constexpr std::int64_t kIrVersion = 7;
constexpr std::int64_t kOpset = 13;
constexpr std::int64_t kMlOpset = 2;

/// Returns the ONNX operator for an activation, or null if the activation is the identity.
const char* operator_of(ml::Activation activation) {
  switch (activation) {
    case ml::Activation::kRelu:
      return "Relu";
    case ml::Activation::kTanh:
      return "Tanh";
    case ml::Activation::kSigmoid:
      return "Sigmoid";
    case ml::Activation::kMlPy:
      return nullptr;
  }
  return nullptr;
}

std::string as_floats(const std::vector<double>& values, const std::string& what) {
  std::vector<float> floats;
  floats.reserve(values.size());
  for (const double value : values) {
    floats.push_back(static_cast<float>(value));
    if (!std::isfinite(floats.back())) {
      throw invalid_input(what + " of the model is too large for ONNX in float");
    }
  }
  return ml::bytes_from<float>(floats);
}

/// Returns `count` parameters, starting at index `first`, as raw float32 bytes.
std::string parameters(const formats::ModelFile& model,
                       std::size_t first,
                       std::size_t count,
                       const std::string& tensor) {
  const std::size_t element = ml::element_bytes(model.precision);
  const std::string_view bytes =
      std::string_view(model.parameters).substr(first * element, count * element);
  if (model.precision == ml::Precision::kFloat) {
    return std::string(bytes);
  }
  return as_floats(ml::parameters_from<double>(bytes), tensor);
}

/// Returns a slice of a standardization, which lists features first and regression targets last.
ml::Standardization part_of(const ml::Standardization& all, std::size_t first, std::size_t count) {
  const auto part = [&](const std::vector<double>& numbers) {
    const auto begin = numbers.begin() + static_cast<std::ptrdiff_t>(first);
    return std::vector<double>(begin, begin + static_cast<std::ptrdiff_t>(count));
  };
  return {part(all.mean), part(all.deviation)};
}

std::string deviations_as_floats(const std::vector<double>& deviations) {
  for (const double deviation : deviations) {
    // Smaller values become subnormal or zero as floats.
    if (deviation < std::numeric_limits<float>::min()) {
      throw invalid_input("a standard deviation of the model is too small for ONNX in float");
    }
  }
  return as_floats(deviations, "a standard deviation");
}

/// Adds the nodes that convert standardized regression outputs back to their original units.
void add_regression_output(OnnxGraph& graph,
                           const ml::Standardization& standardization,
                           const std::string& sums) {
  const auto& [mean, deviation] = standardization;
  const auto target_count = static_cast<std::int64_t>(mean.size());
  const std::string means = graph.tensor("target_mean", {target_count}, as_floats(mean, "a mean"));
  const std::string deviations =
      graph.tensor("target_std", {target_count}, deviations_as_floats(deviation));
  const std::string scaled = graph.node("Mul", "scaled", {sums, deviations});
  graph.node("Add", kRegressionOutput, {scaled, means});
}

std::string add_standardization(OnnxGraph& graph,
                                const ml::Standardization& standardization,
                                const std::string& input) {
  const auto& [mean, deviation] = standardization;
  const auto features = static_cast<std::int64_t>(mean.size());
  const std::string means = graph.tensor("mean", {features}, as_floats(mean, "a mean"));
  const std::string deviations = graph.tensor("std", {features}, deviations_as_floats(deviation));
  std::string centered = graph.node("Sub", "centered", {input, means});
  // Rounding a large mean to float can cause an error comparable to the standard deviation, so the
  // rounding residual is subtracted in a second step.
  std::vector<double> rest(mean.size());
  std::transform(mean.begin(), mean.end(), rest.begin(), [](double value) {
    return value - static_cast<double>(static_cast<float>(value));
  });
  if (std::any_of(rest.begin(), rest.end(), [](double value) { return value != 0; })) {
    const std::string rests = graph.tensor("mean_rest", {features}, as_floats(rest, "a mean"));
    centered = graph.node("Sub", "centered_exactly", {centered, rests});
  }
  return graph.node("Div", "standardized", {centered, deviations});
}

/// The names of the first layer's inputs. `embedded` is added to its sums, unless it is empty.
struct MemberInputs {
  std::string dense;
  std::string embedded{};
};

std::string member_prefix(const formats::ModelFile& model, std::uint32_t member) {
  return model.members == 1 ? "" : "members." + std::to_string(member) + ".";
}

/// Adds the lookup tables of the member whose parameters start at index `first`.
MemberInputs add_lookups(InputNodes& nodes,
                         const formats::ModelFile& model,
                         std::uint32_t member,
                         std::size_t first) {
  const ml::MemberSpec& spec = model.specs[member];
  const std::string prefix = member_prefix(model, member);
  const std::size_t layers = ml::parameter_count(spec.topology);
  const std::vector<float> values = ml::parameters_from<float>(
      parameters(model, first + layers, spec.parameter_size() - layers, "a lookup table"));
  const std::span<const float> embeddings(values.data(), spec.embedding_size());
  return {nodes.dense(prefix, std::span(values).subspan(embeddings.size())),
          embeddings.empty() ? "" : nodes.embedded(prefix, embeddings)};
}

/// Adds the layers of the member whose parameters start at index `first`. Returns the name of its
/// raw output (logits).
std::string add_member(OnnxGraph& graph,
                       const formats::ModelFile& model,
                       std::uint32_t member,
                       std::size_t first,
                       ml::Activation activation,
                       const MemberInputs& inputs) {
  const std::string prefix = member_prefix(model, member);
  const auto views = ml::layer_views(model.spec(member).topology);
  std::string last = inputs.dense;
  for (std::size_t n = 0; n < views.size(); ++n) {
    const ml::LayerView& view = views[n];
    const std::string layer = prefix + "layers." + std::to_string(n);
    std::string weight = prefix + formats::tensor_name(n, false);
    std::string bias = prefix + formats::tensor_name(n, true);
    const std::size_t weights = std::size_t{view.out} * view.in;
    weight = graph.tensor(
        weight, {view.out, view.in}, parameters(model, first + view.weight, weights, weight));
    bias = graph.tensor(bias, {view.out}, parameters(model, first + view.bias, view.out, bias));
    const std::string sums = layer + ".sums";
    const std::string units = layer + ".units";
    last = graph.node("Gemm", sums, {last, weight, bias}, {{"transB", 1}});
    if (n == 0 && !inputs.embedded.empty()) {
      const std::string sum_name = layer + ".embedded";
      last = graph.node("Add", sum_name, {last, inputs.embedded});
    }
    const char* const type = operator_of(activation);
    if (n + 1 < views.size() && type != nullptr) {
      last = graph.node(type, units, {last});
    }
  }
  return last;
}

/// Adds the inputs and the encoder. Returns the name of the encoded rows.
std::string add_inputs(OnnxGraph& graph, const formats::ModelFile& model) {
  const std::uint32_t features = model.row_width();
  std::string last;
  if (const std::string text = model.metadata_value("encoder"); text.empty()) {
    last = graph.input(kFeatures, onnx::TensorProto::FLOAT, features);
  } else {
    const table::Encoder encoder = table::Encoder::from_text(text);
    if (encoder.features() != features || encoder.columns().empty()) {
      throw invalid_input("the model's encoder produces " + std::to_string(encoder.features()) +
                          " features, but its first layer expects " + std::to_string(features));
    }
    last = add_encoder(graph, encoder);
  }
  return last;
}

/// Adds all networks. Returns the names of their raw outputs.
std::vector<std::string> add_members(OnnxGraph& graph,
                                     const formats::ModelFile& model,
                                     ml::Activation activation,
                                     const std::string& rows) {
  std::optional<std::string> standardized;
  std::optional<InputNodes> nodes;
  std::vector<std::string> sums;
  std::size_t first = 0;
  for (std::uint32_t member = 0; member < model.members; ++member) {
    const ml::MemberSpec spec = model.spec(member);
    MemberInputs inputs = {rows};
    if (!spec.inputs.empty()) {
      if (!nodes || nodes->layout() != spec.inputs) {
        nodes.emplace(graph, spec.inputs, rows);
      }
      inputs = add_lookups(*nodes, model, member, first);
    } else if (!model.standardization.empty()) {
      if (!standardized) {
        standardized =
            add_standardization(graph, part_of(model.standardization, 0, model.row_width()), rows);
      }
      inputs.dense = *standardized;
    }
    sums.push_back(add_member(graph, model, member, first, activation, inputs));
    first += spec.parameter_size();
  }
  return sums;
}

void add_weighted_mean(OnnxGraph& graph,
                       const std::string& name,
                       const std::vector<ml::MemberSpec>& specs,
                       std::vector<std::string> members) {
  double total = 0;
  for (const ml::MemberSpec& spec : specs) {
    total += spec.weight;
  }
  for (std::size_t n = 0; n < specs.size(); ++n) {
    members[n] = graph.with_floats(
        "Mul", members[n] + ".weighted", members[n], {static_cast<float>(specs[n].weight / total)});
  }
  graph.node("Sum", name, members);
}

/// Adds the equivalent of ml::OutputTransform::apply() to the raw output `z`.
std::string add_link(OnnxGraph& graph,
                     const ml::OutputTransform& output,
                     const ml::Standardization& targets,
                     const std::string& z) {
  const auto means = ml::parameters_from<float>(as_floats(targets.mean, "a mean"));
  std::string value;
  switch (output.link) {
    case ml::Link::kIdentity:
      value =
          graph.with_floats("Mul",
                            z + ".scaled",
                            z,
                            ml::parameters_from<float>(deviations_as_floats(targets.deviation)));
      value = graph.with_floats("Add", z + ".value", value, means);
      break;
    case ml::Link::kLog:
      value = graph.with_floats("Mul", z + ".value", graph.node("Exp", z + ".exp", {z}), means);
      break;
    case ml::Link::kLogit:
      value = graph.node("Sigmoid", z + ".value", {z});
      break;
  }
  const auto bound = [](double limit) {
    constexpr double kFloatMax = std::numeric_limits<float>::max();
    return static_cast<float>(std::clamp(limit, -kFloatMax, kFloatMax));
  };
  return graph.clip_floats(value, bound(output.lowest), bound(output.highest));
}

/// Adds the regression output. `members` names the raw output of each ensemble member.
void add_targets(OnnxGraph& graph,
                 const formats::ModelFile& model,
                 std::vector<std::string> members) {
  const std::uint32_t count = model.topology.outputs();
  const ml::Standardization targets =
      model.standardization.empty()
          ? ml::Standardization{std::vector<double>(count, 0), std::vector<double>(count, 1)}
          : part_of(model.standardization, model.row_width(), count);
  graph.output(kRegressionOutput, onnx::TensorProto::FLOAT, count);
  if (model.specs.empty()) {
    // Undoing the standardization is affine, so it can be applied once, after averaging.
    add_regression_output(
        graph,
        targets,
        members.size() == 1 ? members.front() : graph.node("Mean", "sums", members));
    return;
  }
  for (std::size_t n = 0; n < members.size(); ++n) {
    members[n] = add_link(graph, model.specs[n].output, targets, members[n]);
  }
  add_weighted_mean(graph, kRegressionOutput, model.specs, std::move(members));
}

/// Adds the classification outputs. `members` names the logits of each ensemble member.
void add_classes(OnnxGraph& graph,
                 const formats::ModelFile& model,
                 std::vector<std::string> members) {
  for (std::string& member : members) {
    const std::string name = members.size() == 1 ? kProbabilities : member + ".softmax";
    member = graph.node("Softmax", name, {member}, {{"axis", 1}});
  }
  if (members.size() > 1 && model.specs.empty()) {
    graph.node("Mean", kProbabilities, members);
  } else if (members.size() > 1) {
    add_weighted_mean(graph, kProbabilities, model.specs, members);
  }
  graph.output(kProbabilities, onnx::TensorProto::FLOAT, model.topology.outputs());
  if (!model.metadata_value("encoder").empty()) {
    const std::string best =
        graph.node("ArgMax", "class", {kProbabilities}, {{"axis", 1}, {"keepdims", 0}});
    graph.node("Gather", kLabel, {graph.list("labels", formats::labels_of(model)), best});
    graph.output(kLabel, onnx::TensorProto::STRING, std::nullopt);
  }
}

void add_metadata(onnx::ModelProto& file, const formats::ModelFile& model) {
  try {
    static_cast<void>(nlohmann::json(model.metadata).dump());
  } catch (const nlohmann::json::exception&) {
    throw invalid_input("the metadata of the model is not UTF-8");
  }
  for (const auto& [key, value] : model.metadata) {
    onnx::StringStringEntryProto& entry = *file.add_metadata_props();
    entry.set_key(key);
    entry.set_value(value);
  }
}

}  // namespace

void check_onnx_support(const formats::ModelFile& model) {
  if (model.backbone) {
    throw invalid_input("a model with a pretrained network can be exported only as .safetensors");
  }
  if (const std::string text = model.metadata_value("encoder"); !text.empty()) {
    const table::Encoder encoder = table::Encoder::from_text(text);
    for (const table::EncodedColumn& column : encoder.columns()) {
      if (std::holds_alternative<table::NgramInput>(column.input)) {
        throw invalid_input(
            Diagnostic{.code = "unsupported_export",
                       .column = column.name,
                       .message = "ONNX export does not support the free text in column '" +
                                  plain_line(column.name) + "'",
                       .remedy = {"ignore",
                                  join_list({column.name}),
                                  "save the model as .safetensors, or train it with {}"}});
      }
    }
  }
  for (const ml::MemberSpec& spec : model.specs) {
    if (std::ranges::count(spec.inputs.fields, ml::InputEncoding::kBag, &ml::InputField::encoding) >
        0) {
      throw invalid_input("ONNX export does not support text features");
    }
  }
}

std::string encode_onnx(const formats::ModelFile& model) {
  check_onnx_support(model);
  GRADMILL_CHECK(ml::parameter_count(model.topology) != 0);
  const auto activation = formats::activation_of(model, "the model");
  if (!activation) {
    throw invalid_input("the model does not specify its activation, which ONNX needs");
  }
  onnx::ModelProto file;
  file.set_ir_version(kIrVersion);
  file.add_opset_import()->set_version(kOpset);
  file.set_producer_name("gradmill");
  file.set_producer_version(GRADMILL_VERSION);
  add_metadata(file, model);

  file.mutable_graph()->set_name("perceptron");
  OnnxGraph graph(*file.mutable_graph());
  const std::string features = add_inputs(graph, model);
  if (graph.uses_ml_domain()) {
    onnx::OperatorSetIdProto& operators = *file.add_opset_import();
    operators.set_domain(kMlDomain);
    operators.set_version(kMlOpset);
  }
  const std::vector<std::string> sums = add_members(graph, model, *activation, features);
  if (ml::has_classes(formats::objective_of(model.metadata, "the model"))) {
    add_classes(graph, model, sums);
  } else {
    add_targets(graph, model, sums);
  }
  std::string bytes;
  GRADMILL_CHECK(file.SerializeToString(&bytes));  // Model size limits keep this below 2 GiB.
  return bytes;
}

}  // namespace gradmill::exchange
