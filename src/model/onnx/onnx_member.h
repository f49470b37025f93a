// The interface through which each kind of member adds itself to an ONNX graph.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "ml/inference/member.h"
#include "ml/link.h"
#include "model/onnx/onnx_graph.h"

namespace gradmill::exchange {

/// Exports the members of one learner into one graph, in which they may share nodes.
class MemberExporter {
 public:
  virtual ~MemberExporter() = default;

  /// Adds the equivalent of ml::PreparedMember::predict() as the value `output`, float [N,
  /// outputs], and returns its unique name. `prefix` starts the names of the other new values.
  /// Throws Error(kInvalidInput) if ONNX cannot express the member.
  virtual std::string add(const ml::Member& member,
                          const std::string& prefix,
                          const std::string& output) = 0;
};

/// Returns raw float32 bytes. Throws Error(kInvalidInput), naming `what`, if a value overflows.
[[nodiscard]] std::string as_floats(const std::vector<double>& values, const std::string& what);

/// Standardises the rows `input`, and returns the result's name. `problem` must have statistics.
std::string add_standardization(OnnxGraph& graph,
                                const ml::Problem& problem,
                                const std::string& input);

/// Adds the equivalent of ml::OutputTransform::apply() on `z`, float [N, outputs], as the value
/// `output`, and returns its unique name.
std::string add_output_transform(OnnxGraph& graph,
                                 const ml::Problem& problem,
                                 const ml::OutputTransform& transform,
                                 const std::string& z,
                                 const std::string& output);

/// Creates the exporter of MLPs. `rows` names the encoded rows, float [N, problem.row_width],
/// to which the inputs of any crosses are appended.
/// `graph` and `problem` must outlive the result.
[[nodiscard]] std::unique_ptr<MemberExporter> make_mlp_exporter(OnnxGraph& graph,
                                                                const ml::Problem& problem,
                                                                const std::string& rows);

/// The same for boosted trees.
[[nodiscard]] std::unique_ptr<MemberExporter> make_tree_exporter(OnnxGraph& graph,
                                                                 const ml::Problem& problem,
                                                                 const std::string& rows);

}  // namespace gradmill::exchange
