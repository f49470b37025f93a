// Exports boosted trees as the operator TreeEnsembleRegressor.
#include <optional>
#include <utility>

#include "ml/learners/trees/tree_member.h"
#include "model/onnx/onnx_inputs.h"
#include "model/onnx/onnx_member.h"

namespace gradmill::exchange {
namespace {

/// Describes the trees in the attributes of the graph's last node. They add to the last of the
/// `outputs`, so that the first of two classes keeps a logit of zero.
void add_tree_attributes(OnnxGraph& graph,
                         const ml::TreeParameters& parameters,
                         std::size_t outputs) {
  using onnx::AttributeProto;
  const auto integers = [&](const char* name) {
    return [&list = graph.attribute(name, AttributeProto::INTS)](auto value) {
      list.add_ints(static_cast<std::int64_t>(value));
    };
  };
  const std::size_t first = outputs - parameters.bias.size();
  graph.attribute("n_targets", AttributeProto::INT).set_i(static_cast<std::int64_t>(outputs));
  AttributeProto& bias = graph.attribute("base_values", AttributeProto::FLOATS);
  for (std::size_t k = 0; k < outputs; ++k) {
    bias.add_floats(k < first ? 0 : parameters.bias[k - first]);
  }
  const auto add_tree = integers("nodes_treeids");
  const auto add_number = integers("nodes_nodeids");
  const auto add_feature = integers("nodes_featureids");
  const auto add_first_child = integers("nodes_falsenodeids");
  const auto add_second_child = integers("nodes_truenodeids");
  const auto add_leaf_tree = integers("target_treeids");
  const auto add_leaf_number = integers("target_nodeids");
  const auto add_leaf_output = integers("target_ids");
  AttributeProto& modes = graph.attribute("nodes_modes", AttributeProto::STRINGS);
  AttributeProto& thresholds = graph.attribute("nodes_values", AttributeProto::FLOATS);
  AttributeProto& leaves = graph.attribute("target_weights", AttributeProto::FLOATS);
  const ml::Forest& forest = parameters.forest;
  ml::for_each_node(forest, [&](const ml::TreeNode& node) {
    const bool is_leaf = node.first_child == 0;
    add_tree(node.tree);
    add_number(node.number);
    add_feature(is_leaf ? 0 : forest.features[node.index]);
    add_first_child(node.first_child);
    add_second_child(is_leaf ? 0 : node.first_child + 1);
    modes.add_strings(is_leaf ? "LEAF" : "BRANCH_GTE");
    thresholds.add_floats(is_leaf ? 0 : forest.values[node.index]);
    if (is_leaf) {
      add_leaf_tree(node.tree);
      add_leaf_number(node.number);
      add_leaf_output(first + node.tree % parameters.bias.size());
      leaves.add_floats(forest.values[node.index]);
    }
  });
}

class TreeExporter final : public MemberExporter {
 public:
  TreeExporter(OnnxGraph& graph, const ml::Problem& problem, std::string rows)
      : graph_(graph), problem_(problem), rows_(std::move(rows)) {}

  std::string add(const ml::Member& member,
                  const std::string& prefix,
                  const std::string& output) override {
    const auto& trees = dynamic_cast<const ml::TreeMember&>(member);
    const std::string margins =
        graph_.ml_node("TreeEnsembleRegressor", prefix + "margins", add_inputs(trees, prefix));
    add_tree_attributes(graph_, trees.parameters(), problem_.outputs);
    return ml::has_classes(problem_.objective)
               ? graph_.node("Softmax", output, {margins}, {{"axis", 1}})
               : add_output_transform(graph_, problem_, trees.spec().output, margins, output);
  }

 private:
  std::string add_inputs(const ml::TreeMember& trees, const std::string& prefix) {
    ml::InputLayout layout = trees.spec().inputs;
    for (ml::InputField& field : layout.fields) {
      if (field.encoding == ml::InputEncoding::kNumber) {
        field.encoding = ml::InputEncoding::kDense;  // Trees do not clip numbers.
      }
    }
    if (!expanded_ || expanded_->layout() != layout) {
      expanded_.emplace(graph_, layout, rows_);
    }
    return expanded_->dense(prefix, trees.parameters().statistics);
  }

  OnnxGraph& graph_;
  const ml::Problem& problem_;
  std::string rows_;
  std::optional<InputNodes> expanded_;  // For the most recent input layout.
};

}  // namespace

std::unique_ptr<MemberExporter> make_tree_exporter(OnnxGraph& graph,
                                                   const ml::Problem& problem,
                                                   const std::string& rows) {
  return std::make_unique<TreeExporter>(graph, problem, rows);
}

}  // namespace gradmill::exchange
