#include "ml/learners/trees/forest.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <utility>

namespace gradmill::ml {

std::size_t Forest::trees() const {
  return 2 * static_cast<std::size_t>(std::ranges::count(features, kLeaf)) - nodes();
}

void Forest::append(const Forest& more) {
  features.insert(features.end(), more.features.begin(), more.features.end());
  values.insert(values.end(), more.values.begin(), more.values.end());
}

void Forest::truncate(std::size_t node_count) {
  features.resize(node_count);
  values.resize(node_count);
}

bool Forest::is_valid(std::uint32_t inputs) const {
  bool has_valid_nodes = values.size() == nodes();
  const bool is_complete = for_each_node(*this, [&](const TreeNode& node) {
    const std::int32_t feature = features[node.index];
    has_valid_nodes = has_valid_nodes && feature >= kLeaf && std::cmp_less(feature, inputs) &&
                      std::isfinite(values[node.index]) && node.depth <= kTreeDepthMax;
  });
  return is_complete && has_valid_nodes;
}

PackedForest::PackedForest(const Forest& forest, std::size_t outputs)
    : outputs_(outputs),
      nodes_(1 + forest.nodes(), {std::numeric_limits<float>::quiet_NaN(), 0, 0}),
      values_(nodes_.size()) {
  std::ranges::copy(forest.values, values_.begin() + 1);
  std::size_t group = 0;
  for_each_node(forest, [&](const TreeNode& node) {
    if (node.number == 0) {
      const std::size_t round = node.tree / outputs;
      group = round / kGroupTrees * outputs + node.tree % outputs;
      if (group == groups_.size()) {
        groups_.push_back({.output = node.tree % outputs});
      }
      groups_[group].roots[round % kGroupTrees] = static_cast<std::uint32_t>(1 + node.index);
    }
    groups_[group].depth = std::max(groups_[group].depth, node.depth);
    if (node.first_child > 0) {
      nodes_[1 + node.index] = {forest.values[node.index],
                                static_cast<std::uint16_t>(forest.features[node.index]),
                                static_cast<std::uint16_t>(node.first_child - node.number)};
    }
  });
}

inline auto PackedForest::walk(const Group& group, const float* x) const
    -> std::array<std::size_t, kGroupTrees> {
  const Node* const nodes = nodes_.data();
  std::array<std::size_t, kGroupTrees> at{};
  std::ranges::copy(group.roots, at.begin());
  for (std::size_t level = 0; level < group.depth; ++level) {
    for (std::size_t& n : at) {
      const Node& node = nodes[n];
      n += node.to_first_child + std::size_t{x[node.feature] >= node.threshold};
    }
  }
  return at;
}

void PackedForest::add_to(const float* inputs,
                          std::size_t rows,
                          std::size_t width,
                          double* sums) const {
  for (const Group& group : groups_) {
    for (std::size_t row = 0; row < rows; ++row) {
      double& sum = sums[row * outputs_ + group.output];
      for (const std::size_t leaf : walk(group, inputs + row * width)) {
        sum += values_[leaf];
      }
    }
  }
}

void PackedForest::find_leaves(const float* inputs,
                               std::size_t rows,
                               std::size_t width,
                               std::uint16_t* leaves,
                               std::size_t stride) const {
  for (std::size_t first = 0; const Group& group : groups_) {
    for (std::size_t row = 0; row < rows; ++row) {
      const std::array<std::size_t, kGroupTrees> at = walk(group, inputs + row * width);
      for (std::size_t k = 0; k < kGroupTrees && group.roots[k] != 0; ++k) {
        leaves[(first + k) * stride + row] = static_cast<std::uint16_t>(at[k] - group.roots[k]);
      }
    }
    first += kGroupTrees;
  }
}

}  // namespace gradmill::ml
