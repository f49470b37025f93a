// Translates MLPs into ONNX graph nodes.
#include <algorithm>
#include <cmath>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "base/error.h"
#include "ml/mlp/mlp_member.h"
#include "ml/parameter_bytes.h"
#include "model/exchange/onnx_inputs.h"
#include "model/exchange/onnx_member.h"

namespace gradmill::exchange {
namespace {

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

/// Returns a tensor's values as raw float32 bytes.
std::string float_bytes(const ml::Tensor& tensor) {
  return tensor.type == ml::TensorType::kFloat
             ? std::string(tensor.data)
             : as_floats(ml::parameters_from<double>(tensor.data), tensor.name);
}

/// Returns the values of the tensor `name`, or nothing if the network does not have it.
std::vector<float> lookup_table(std::span<const ml::Tensor> tensors, std::string_view name) {
  const auto found = std::ranges::find(tensors, name, &ml::Tensor::name);
  return ml::parameters_from<float>(found == tensors.end() ? "" : float_bytes(*found));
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

class MlpExporter final : public MemberExporter {
 public:
  MlpExporter(OnnxGraph& graph, const ml::Problem& problem, std::string rows)
      : graph_(graph), problem_(problem), rows_(std::move(rows)) {}

  std::string add(const ml::Member& member,
                  const std::string& prefix,
                  const std::string& output) override {
    const auto& network = dynamic_cast<const ml::MlpMember&>(member);
    const std::string z = add_layers(network, prefix);
    if (ml::has_classes(problem_.objective)) {
      return graph_.node("Softmax", output, {z}, {{"axis", 1}});
    }
    const ml::OutputTransform& transform = network.spec().output;
    if (transform == ml::OutputTransform{.link = transform.link}) {
      return add_link(transform.link, z, output);
    }
    const auto bound = [](double limit) {
      constexpr double kFloatMax = std::numeric_limits<float>::max();
      return static_cast<float>(std::clamp(limit, -kFloatMax, kFloatMax));
    };
    const std::string value = add_link(transform.link, z, z + ".value");
    return graph_.node(
        "Identity",
        output,
        {graph_.clip_floats(value, bound(transform.lowest), bound(transform.highest))});
  }

 private:
  /// The names of the first layer's inputs. `embedded` is added to its sums, unless it is empty.
  struct Inputs {
    std::string dense;
    std::string embedded{};
  };

  Inputs add_inputs(const ml::InputLayout& layout,
                    std::span<const ml::Tensor> tensors,
                    const std::string& prefix) {
    if (layout.empty()) {
      if (!standardized_ && !problem_.standardization.empty()) {
        standardized_ = add_standardization(
            graph_, part_of(problem_.standardization, 0, problem_.row_width), rows_);
      }
      return {standardized_.value_or(rows_)};
    }
    if (std::ranges::count(layout.fields, ml::InputEncoding::kBag, &ml::InputField::encoding) > 0) {
      throw invalid_input("ONNX export does not support text features");
    }
    if (!expanded_ || expanded_->layout() != layout) {
      expanded_.emplace(graph_, layout, rows_);
    }
    const std::vector<float> embeddings = lookup_table(tensors, "embedding");
    return {expanded_->dense(prefix, lookup_table(tensors, "statistics")),
            embeddings.empty() ? "" : expanded_->embedded(prefix, embeddings)};
  }

  /// Returns the name of the network's raw output (logits).
  std::string add_layers(const ml::MlpMember& network, const std::string& prefix) {
    const std::vector<ml::Tensor> tensors = network.tensors();
    const auto constant = [&](const ml::Tensor& tensor) {
      return graph_.tensor(
          prefix + tensor.name, {tensor.shape.begin(), tensor.shape.end()}, float_bytes(tensor));
    };
    const Inputs inputs = add_inputs(network.spec().inputs, tensors, prefix);
    const char* const activation = operator_of(network.activation());
    const std::size_t layers = network.spec().topology.layers();
    std::string last = inputs.dense;
    for (std::size_t n = 0; n < layers; ++n) {
      const std::string layer = prefix + "layers." + std::to_string(n);
      const std::string weight = constant(tensors[2 * n]);
      const std::string bias = constant(tensors[2 * n + 1]);
      const auto name = [&layer](const char* suffix) { return layer + suffix; };
      last = graph_.node("Gemm", name(".sums"), {last, weight, bias}, {{"transB", 1}});
      if (n == 0 && !inputs.embedded.empty()) {
        last = graph_.node("Add", name(".embedded"), {last, inputs.embedded});
      }
      if (n + 1 < layers && activation != nullptr) {
        last = graph_.node(activation, name(".units"), {last});
      }
    }
    return last;
  }

  /// Converts the raw output `z` to the targets' original units.
  std::string add_link(ml::Link link, const std::string& z, const std::string& output) {
    if (link == ml::Link::kLogit) {
      return graph_.node("Sigmoid", output, {z});
    }
    const std::uint32_t count = problem_.outputs;
    const ml::Standardization targets =
        problem_.standardization.empty()
            ? ml::Standardization{std::vector<double>(count, 0), std::vector<double>(count, 1)}
            : part_of(problem_.standardization, problem_.row_width, count);
    const std::string means =
        graph_.tensor(z + ".mean", {count}, as_floats(targets.mean, "a mean"));
    if (link == ml::Link::kLog) {
      return graph_.node("Mul", output, {graph_.node("Exp", z + ".exp", {z}), means});
    }
    const std::string deviations =
        graph_.tensor(z + ".std", {count}, deviations_as_floats(targets.deviation));
    return graph_.node("Add", output, {graph_.node("Mul", z + ".scaled", {z, deviations}), means});
  }

  OnnxGraph& graph_;
  const ml::Problem& problem_;
  std::string rows_;
  std::optional<std::string> standardized_;
  std::optional<InputNodes> expanded_;  // for the most recent input layout
};

}  // namespace

std::unique_ptr<MemberExporter> make_mlp_exporter(OnnxGraph& graph,
                                                  const ml::Problem& problem,
                                                  const std::string& rows) {
  return std::make_unique<MlpExporter>(graph, problem, rows);
}

}  // namespace gradmill::exchange
