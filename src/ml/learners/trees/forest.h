// Regression trees as flat arrays, and their evaluation. Neither depends on XGBoost.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace gradmill::ml {

inline constexpr std::uint32_t kTreeDepthMax = 14;

/// A sequence of trees. The nodes of each are in breadth-first order, so the children of its k-th
/// split are its nodes 2k + 1 and 2k + 2, and it ends once its leaves outnumber its splits.
struct Forest {
  static constexpr std::int32_t kLeaf = -1;

  std::vector<std::int32_t> features{};  ///< The input that each node tests, or kLeaf.
  /// A leaf's value, or the threshold from which a split chooses its second child.
  std::vector<float> values{};

  [[nodiscard]] std::size_t nodes() const { return features.size(); }
  [[nodiscard]] std::size_t trees() const;
  void append(const Forest& more);
  void truncate(std::size_t node_count);

  /// Returns whether the trees are complete, finite, at most kTreeDepthMax deep, and test only the
  /// first `inputs` inputs.
  [[nodiscard]] bool is_valid(std::uint32_t inputs) const;
};

/// A node with explicit links.
struct TreeNode {
  std::size_t index = 0;  ///< In the forest's arrays.
  std::size_t tree = 0;
  std::size_t number = 0;       ///< Within its tree.
  std::size_t first_child = 0;  ///< The number of a split's first child; 0 for a leaf.
  std::size_t depth = 0;
};

/// Calls `visit` with each TreeNode in order. Returns whether the last tree is complete.
bool for_each_node(const Forest& forest, const auto& visit) {
  TreeNode node;
  for (std::size_t end = 1, level_end = 1; node.index < forest.nodes(); ++node.index) {
    const bool is_leaf = forest.features[node.index] == Forest::kLeaf;
    node.first_child = is_leaf ? 0 : end;
    end += is_leaf ? 0 : 2;
    visit(node);
    if (++node.number == end) {
      node = {.index = node.index, .tree = node.tree + 1};
      end = level_end = 1;
    } else if (node.number == level_end) {
      ++node.depth;
      level_end = end;
    }
  }
  return node.number == 0;
}

/// A valid forest in the layout for evaluation without branches (Asadi, Lin and de Vries 2014).
/// Immutable and thread-safe.
class PackedForest {
 public:
  /// Tree t belongs to output t % `outputs`. There can be at most 65,536 inputs.
  PackedForest(const Forest& forest, std::size_t outputs);

  /// Adds the trees' values for `inputs`, [rows, width], to `sums`, [rows, outputs]. Each sum is
  /// taken in the order of the trees.
  void add_to(const float* inputs, std::size_t rows, std::size_t width, double* sums) const;
  /// Writes the leaf that each row reaches, as a TreeNode::number, to `leaves`, [trees, stride].
  /// The forest must have one output.
  void find_leaves(const float* inputs,
                   std::size_t rows,
                   std::size_t width,
                   std::uint16_t* leaves,
                   std::size_t stride) const;

  [[nodiscard]] std::size_t bytes() const {
    return nodes_.size() * (sizeof(Node) + sizeof(float)) + groups_.size() * sizeof(Group);
  }

 private:
  /// This many trees are walked at once, which hides the latency of their loads.
  static constexpr std::size_t kGroupTrees = 8;

  /// A leaf is its own first child, and its threshold is NaN.
  struct Node {
    float threshold;
    std::uint16_t feature;
    std::uint16_t to_first_child;
  };
  struct Group {
    std::array<std::uint32_t, kGroupTrees> roots{};  // Node 0 is a leaf with the value 0.
    std::size_t depth = 0;
    std::size_t output = 0;
  };

  /// Returns the node at which each tree of `group` ends for the inputs `x`.
  [[nodiscard]] std::array<std::size_t, kGroupTrees> walk(const Group& group, const float* x) const;

  std::size_t outputs_;
  std::vector<Node> nodes_;
  std::vector<float> values_;
  std::vector<Group> groups_;
};

}  // namespace gradmill::ml
