#include "model/onnx/onnx_file.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>
#include <onnx/onnx_pb.h>

#include "base/error.h"
#include "base/plain_text.h"
#include "gradmill/options.h"
#include "ml/learners/mlp/mlp_member.h"
#include "ml/learners/trees/tree_member.h"
#include "model/exchange/model_format.h"
#include "model/formats/stored_model.h"
#include "model/onnx/onnx_backbone.h"
#include "model/onnx/onnx_crosses.h"
#include "model/onnx/onnx_encoder.h"
#include "model/onnx/onnx_graph.h"
#include "model/onnx/onnx_member.h"

namespace gradmill::exchange {
namespace {

constexpr std::int64_t kIrVersion = 7;
constexpr std::int64_t kOpset = 13;
constexpr std::int64_t kMlOpset = 2;

/// Returns the function that creates the exporter for the members of `learner`.
auto exporter_factory(std::string_view learner) {
  if (learner == ml::MlpMember::kLearner) {
    return &make_mlp_exporter;
  }
  if (learner == ml::TreeMember::kLearner) {
    return &make_tree_exporter;
  }
  throw invalid_input("ONNX export does not support the learner '" + std::string(learner) +
                      "'; save the model as .safetensors");
}

/// Adds the inputs and the encoder. Returns the name of the encoded rows.
std::string add_inputs(OnnxGraph& graph, const formats::ModelFile& model) {
  const std::uint32_t features = model.problem.row_width;
  std::string last;
  if (const std::string text = model.metadata_value("encoder"); text.empty()) {
    last = graph.input(kFeatures, onnx::TensorProto::FLOAT, features);
  } else {
    const table::Encoder encoder = table::Encoder::from_text(text);
    if (encoder.features() != features || encoder.columns().empty()) {
      throw invalid_input("the model's encoder produces " + std::to_string(encoder.features()) +
                          " features, but its members expect " + std::to_string(features));
    }
    last = add_encoder(graph, encoder);
  }
  return last;
}

/// Adds the weighted mean of the members as the value `output`.
void add_members(OnnxGraph& graph,
                 const formats::ModelFile& model,
                 std::string rows,
                 const std::string& output) {
  if (model.crosses != nullptr) {
    rows = graph.node(
        "Concat", "rows", {rows, add_cross_inputs(graph, *model.crosses, rows)}, {{"axis", 1}});
  }
  std::map<std::string_view, std::unique_ptr<MemberExporter>> exporters;
  const double total = ml::total_weight(model.members);
  std::vector<std::string> terms;
  for (const auto& [member, weight] : model.members) {
    std::unique_ptr<MemberExporter>& exporter = exporters[member->learner()];
    if (exporter == nullptr) {
      exporter = exporter_factory(member->learner())(graph, model.problem, rows);
    }
    const std::string prefix = formats::member_prefix(terms.size(), model.members.size());
    const std::string value = exporter->add(*member, prefix, prefix + output);
    if (model.members.size() == 1) {
      return;
    }
    terms.push_back(
        graph.with_floats("Mul", value + ".weighted", value, {static_cast<float>(weight / total)}));
  }
  graph.node("Sum", output, terms);
}

void add_label(OnnxGraph& graph, const formats::ModelFile& model) {
  const std::vector<double> factors = formats::decision_of(model).factors;
  const std::string scores =
      factors.empty()
          ? kProbabilities
          : graph.with_floats("Mul", "decision", kProbabilities, {factors.begin(), factors.end()});
  const std::string best = graph.node("ArgMax", "class", {scores}, {{"axis", 1}, {"keepdims", 0}});
  graph.node("Gather", kLabel, {graph.list("labels", formats::labels_of(model)), best});
  graph.output(kLabel, onnx::TensorProto::STRING, std::nullopt);
}

/// Returns what a caller of the graph needs to arrange its inputs and to name its outputs. An
/// export is handed on, so it gets none of the model's own metadata, which describes the training
/// rows.
std::map<std::string, std::string> interface_metadata(const formats::ModelFile& model) {
  std::map<std::string, std::string> metadata;
  const auto put = [&](const char* key, const nlohmann::json& value) {
    metadata[key] = value.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  };
  if (const std::vector<std::string> labels = formats::labels_of(model); !labels.empty()) {
    put("labels", labels);
    if (labels.size() == 2) {
      put("positive_class", formats::decision_of(model).positive_class);
    }
  }
  if (model.backbone) {
    metadata["preprocessing"] = image_preprocessing(model);
  } else if (const std::string text = model.metadata_value("encoder"); !text.empty()) {
    const table::Encoder encoder = table::Encoder::from_text(text);
    std::vector<std::string> columns;
    std::ranges::transform(
        encoder.columns(), std::back_inserter(columns), &table::EncodedColumn::name);
    put("columns", columns);
    put("targets", encoder.header().targets);
    if (!encoder.header().target_classes.empty()) {
      put("target_classes", encoder.header().target_classes);
    }
  }
  return metadata;
}

void add_metadata(onnx::ModelProto& file, const formats::ModelFile& model) {
  for (const auto& [key, value] : interface_metadata(model)) {
    onnx::StringStringEntryProto& entry = *file.add_metadata_props();
    entry.set_key(key);
    entry.set_value(value);
  }
}

void import_ml_domain_if_used(onnx::ModelProto& file, const OnnxGraph& graph) {
  if (graph.uses_ml_domain()) {
    onnx::OperatorSetIdProto& operators = *file.add_opset_import();
    operators.set_domain(kMlDomain);
    operators.set_version(kMlOpset);
  }
}

void build_table_model(onnx::ModelProto& file, const formats::ModelFile& model) {
  file.add_opset_import()->set_version(kOpset);
  add_metadata(file, model);
  OnnxGraph graph(*file.mutable_graph());
  const std::string features = add_inputs(graph, model);
  const bool has_classes = ml::has_classes(model.problem.objective);
  const char* const output = has_classes ? kProbabilities : kRegressionOutput;
  add_members(graph, model, features, output);
  graph.output(output, onnx::TensorProto::FLOAT, model.problem.outputs);
  if (has_classes &&
      (!model.metadata_value("encoder").empty() || formats::decision_of(model).is_tuned())) {
    add_label(graph, model);
  }
  import_ml_domain_if_used(file, graph);
}

/// Keeps the network's opset: the operators of a head mean the same in all opsets from 7 on.
void build_image_classifier(onnx::ModelProto& file, const formats::ModelFile& model) try {
  load_image_network(file, model);
  const std::vector<std::string> labels = formats::labels_of(model);
  add_metadata(file, model);

  OnnxGraph graph(*file.mutable_graph());
  const std::string values = add_image_network_output(graph, file, model);
  if (model.members.empty()) {
    graph.node("Softmax", kProbabilities, {values}, {{"axis", 1}});
  } else {
    add_members(graph, model, values, kProbabilities);
  }
  graph.output(kProbabilities, onnx::TensorProto::FLOAT, labels.size());
  add_label(graph, model);
  import_ml_domain_if_used(file, graph);
  const auto& batch_size = file.graph().input(0).type().tensor_type().shape().dim(0);
  for (onnx::ValueInfoProto& output : *file.mutable_graph()->mutable_output()) {
    *output.mutable_type()->mutable_tensor_type()->mutable_shape()->mutable_dim(0) = batch_size;
  }
} catch (const nlohmann::json::exception&) {
  throw invalid_input("the preprocessing settings of the model's network are malformed");
}

}  // namespace

void check_onnx_support(const formats::ModelFile& model) {
  if (model.backbone) {
    require_input(model.backbone->info.input == InputKind::kImage,
                  "a model with a pretrained text network can be exported only as .safetensors");
    require_input(!formats::labels_of(model).empty(),
                  "an image network without classes can be exported only as .safetensors");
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
  for (const ml::WeightedMember& weighted : model.members) {
    static_cast<void>(exporter_factory(weighted.member->learner()));
  }
}

std::string encode_onnx(const formats::ModelFile& model) {
  check_onnx_support(model);
  google::protobuf::Arena arena;
  onnx::ModelProto& file = *onnx::ModelProto::default_instance().New(&arena);
  if (model.backbone) {
    build_image_classifier(file, model);
  } else {
    build_table_model(file, model);
  }
  file.set_ir_version(std::max(file.ir_version(), kIrVersion));
  file.set_producer_name("gradmill");
  file.set_producer_version(GRADMILL_VERSION);
  file.mutable_graph()->set_name("model");
  std::string bytes;
  require_input(file.SerializeToString(&bytes), "the model exceeds the ONNX limit of 2 GiB");
  return bytes;
}

void register_onnx_format() {
  static constexpr ModelExporter kExporter = {check_onnx_support, encode_onnx};
  set_onnx_exporter(&kExporter);
}

}  // namespace gradmill::exchange
