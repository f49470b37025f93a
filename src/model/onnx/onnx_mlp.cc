// Translates MLPs into ONNX graph nodes.
#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/error.h"
#include "ml/learners/mlp/mlp_member.h"
#include "ml/parameter_bytes.h"
#include "model/onnx/onnx_inputs.h"
#include "model/onnx/onnx_member.h"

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
    return add_output_transform(graph_, problem_, network.spec().output, z, output);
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
        standardized_ = add_standardization(graph_, problem_, rows_);
      }
      return {standardized_.value_or(rows_)};
    }
    if (std::ranges::contains(layout.fields, ml::InputEncoding::kBag, &ml::InputField::encoding)) {
      throw invalid_input("ONNX export does not support text features");
    }
    if (!expanded_ || expanded_->layout() != layout) {
      expanded_.emplace(graph_, layout, rows_);
    }
    const std::vector<float> embeddings = lookup_table(tensors, "embedding");
    return {expanded_->dense(prefix,
                             lookup_table(tensors, "statistics"),
                             {lookup_table(tensors, "periodic.frequency"),
                              lookup_table(tensors, "periodic.phase"),
                              lookup_table(tensors, "periodic.weight")}),
            embeddings.empty() ? "" : expanded_->embedded(prefix, embeddings)};
  }

  /// Returns the name of the network's raw output (logits).
  std::string add_layers(const ml::MlpMember& network, const std::string& prefix) {
    const std::vector<ml::Tensor> tensors = network.unpacked_tensors();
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
