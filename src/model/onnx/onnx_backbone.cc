#include "model/onnx/onnx_backbone.h"

#include <algorithm>
#include <set>
#include <string_view>

#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/json_text.h"

namespace gradmill::exchange {
namespace {

constexpr const char* kBackbonePrefix = "backbone/";

/// Ends the input once the parsed messages take too much memory. In a hostile graph, each empty
/// node of two bytes would take a hundred times as much.
class BoundedGraphStream final : public google::protobuf::io::CopyingInputStream {
 public:
  BoundedGraphStream(std::string_view bytes, const google::protobuf::Arena& arena)
      : rest_(bytes), arena_(arena), memory_max_(4 * bytes.size() + (64U << 20U)) {}

  int Read(void* buffer, int size) override {
    if (arena_.SpaceAllocated() > memory_max_) {
      return -1;
    }
    const std::size_t count =
        rest_.copy(static_cast<char*>(buffer), static_cast<std::size_t>(size));
    rest_.remove_prefix(count);
    return static_cast<int>(count);
  }

  [[nodiscard]] bool is_consumed() const { return rest_.empty(); }

 private:
  std::string_view rest_;
  const google::protobuf::Arena& arena_;
  std::uint64_t memory_max_;
};

/// Renames the value `input`, and prefixes all other names, including those in subgraphs.
// NOLINTNEXTLINE(misc-no-recursion): the protobuf parser limits the depth.
void prefix_names(onnx::GraphProto& graph, const std::string& input) {
  const auto rename = [&](std::string& name) {
    if (!name.empty()) {  // An empty name stands for an omitted argument.
      name = name == input ? "pixel_values" : kBackbonePrefix + name;
    }
  };
  for (auto* const values :
       {graph.mutable_input(), graph.mutable_output(), graph.mutable_value_info()}) {
    for (onnx::ValueInfoProto& value : *values) {
      rename(*value.mutable_name());
    }
  }
  for (onnx::TensorProto& tensor : *graph.mutable_initializer()) {
    rename(*tensor.mutable_name());
  }
  for (onnx::SparseTensorProto& tensor : *graph.mutable_sparse_initializer()) {
    rename(*tensor.mutable_values()->mutable_name());
  }
  graph.clear_quantization_annotation();
  for (onnx::NodeProto& node : *graph.mutable_node()) {
    rename(*node.mutable_name());
    std::for_each(node.mutable_input()->begin(), node.mutable_input()->end(), rename);
    std::for_each(node.mutable_output()->begin(), node.mutable_output()->end(), rename);
    for (onnx::AttributeProto& attribute : *node.mutable_attribute()) {
      if (attribute.has_g()) {
        prefix_names(*attribute.mutable_g(), input);
      }
    }
  }
}

/// Removes the weights from the inputs, where IR version 3 had to list them.
void remove_constant_inputs(onnx::GraphProto& graph) {
  std::set<std::string_view> constants;
  for (const onnx::TensorProto& tensor : graph.initializer()) {
    constants.insert(tensor.name());
  }
  auto& inputs = *graph.mutable_input();
  const auto is_constant = [&](const auto& input) { return constants.contains(input.name()); };
  inputs.erase(std::remove_if(inputs.begin(), inputs.end(), is_constant), inputs.end());
}

/// Reduces axis 1 of `x` to length 1. Opset 18 turned the attribute `axes` into an input.
std::string add_reduction(OnnxGraph& graph,
                          const onnx::ModelProto& file,
                          const char* type,
                          const std::string& x) {
  const std::string name = x + ".reduced";
  for (const onnx::OperatorSetIdProto& opset : file.opset_import()) {
    if ((opset.domain().empty() || opset.domain() == "ai.onnx") && opset.version() >= 18) {
      return graph.node(type, name, {x, graph.list(name + ".axes", std::vector<std::int64_t>{1})});
    }
  }
  std::string reduced = graph.node(type, name, {x});
  graph.attribute("axes", onnx::AttributeProto::INTS).add_ints(1);
  return reduced;
}

nlohmann::json backbone_settings(const formats::ModelFile& model) {
  return parse_json(model.metadata_value("backbone")).at("preprocessing");
}

}  // namespace

void load_image_network(onnx::ModelProto& file, const formats::ModelFile& model) {
  // Protocol Buffers keeps unknown fields, so the graph may be newer than the ONNX library.
  BoundedGraphStream bytes(model.backbone->tensors.at("backbone.graph"), *file.GetArena());
  google::protobuf::io::CopyingInputStreamAdaptor stream(&bytes);
  require_input(file.ParseFromZeroCopyStream(&stream) && bytes.is_consumed(),
                "the model's network is not a valid ONNX graph");
  onnx::GraphProto& graph = *file.mutable_graph();
  remove_constant_inputs(graph);
  require_input(
      graph.input_size() == 1 && graph.input(0).type().tensor_type().shape().dim_size() == 4,
      "the model's network does not have one image input");
  graph.clear_output();
  prefix_names(graph, std::string(graph.input(0).name()));
  file.clear_metadata_props();
}

std::string add_image_network_output(OnnxGraph& graph,
                                     const onnx::ModelProto& file,
                                     const formats::ModelFile& model) {
  const nlohmann::json settings = backbone_settings(model);
  const bool has_head = !model.members.empty();
  const auto output =
      settings.at(has_head ? "features_output" : "logits_output").get<std::string>();
  std::string last = graph.node(
      "Cast", "network_output", {kBackbonePrefix + output}, {{"to", onnx::TensorProto::FLOAT}});
  if (!has_head) {
    return graph.node("Flatten", "logits", {last});
  }
  if (settings.at("pooling") == "first") {
    last = graph.gather_columns("first_token", last, {0});
  } else if (settings.at("pooling") == "mean") {
    last = add_reduction(graph, file, "ReduceMean", last);
  }
  last = graph.node("Flatten", kFeatures, {last});
  if (settings.at("normalize").get<bool>()) {
    const std::string norm = add_reduction(graph, file, "ReduceL2", last);
    last =
        graph.node("Div", "normalized", {last, graph.with_floats("Add", "norm", norm, {1e-12F})});
  }
  return last;
}

std::string image_preprocessing(const formats::ModelFile& model) {
  const nlohmann::json settings = backbone_settings(model);
  nlohmann::json steps;
  for (const char* const key :
       {"resize", "interpolation", "crop", "round_crop", "scale", "mean", "deviation"}) {
    steps[key] = settings.at(key);
  }
  if (model.metadata_value("image_fit") == "whole") {
    steps["resize"] = settings.at("crop");
  }
  return steps.dump();
}

}  // namespace gradmill::exchange
