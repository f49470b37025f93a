// Translates an ml::InputLayout into equivalent ONNX graph nodes.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "ml/input_layout.h"
#include "model/onnx/onnx_graph.h"

namespace gradmill::exchange {

/// The parameters of a member's ml::PeriodicEmbedding, or empty vectors.
struct PeriodicTensors {
  std::vector<float> frequencies;
  std::vector<float> phases;
  std::vector<float> weights;
};

/// Expands compact rows for the members that share one layout. Each kind of field is computed for
/// all its columns at once. Methods return the name of a float tensor. Not thread-safe.
class InputNodes {
 public:
  /// Adds the nodes that do not depend on a member. `rows` is float [N, layout.row_width()] with
  /// valid ids or 0, followed by the cross inputs. The layout must have fields, but no bag.
  InputNodes(OnnxGraph& graph, ml::InputLayout layout, std::string rows);

  [[nodiscard]] const ml::InputLayout& layout() const { return layout_; }

  /// Adds a member's dense inputs, [N, dense_inputs()], given its tables of target statistics.
  /// `prefix` starts the names of the new values.
  [[nodiscard]] std::string dense(const std::string& prefix,
                                  std::span<const float> statistics,
                                  const PeriodicTensors& periodic = {});
  /// Adds the sum of a member's embeddings, [N, units]. `matrix` is [embedding_rows(), units].
  [[nodiscard]] std::string embedded(const std::string& prefix, std::span<const float> matrix);

 private:
  struct Group;

  std::string select(const std::string& name, const Group& group);
  std::string table_rows(const std::string& name, const Group& group);
  void add_dense_parts(const Group& copied,
                       const Group& numbers,
                       const Group& bins,
                       const Group& one_hot);
  std::string clipped(const std::string& name, const Group& numbers);
  std::string periodic_outputs(const std::string& name, const PeriodicTensors& periodic);
  void place(const Group& group);

  OnnxGraph& graph_;
  ml::InputLayout layout_;
  std::string rows_;
  std::vector<std::string> parts_;   // The dense inputs that all members share, which come first.
  std::vector<std::int64_t> order_;  // The column of each dense input in the concatenated parts.
  std::int64_t placed_ = 0;
  std::string periodic_numbers_;  // float [N, periodic fields, 1], clipped
  std::string statistics_rows_;   // int64 [N, fields with statistics]
  std::string embedding_rows_;    // int64 [N, fields with embeddings]
};

}  // namespace gradmill::exchange
