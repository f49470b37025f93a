// The parts of which ONNX graphs are made.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <onnx/onnx_pb.h>

namespace gradmill::exchange {

inline constexpr const char* kFeatures = "features";
inline constexpr const char* kProbabilities = "probabilities";
inline constexpr const char* kAmounts = "amounts";
inline constexpr const char* kLabel = "label";
inline constexpr const char* kMlDomain = "ai.onnx.ml";

/// Adds values to a graph that somebody else owns, and returns their names. A name that is taken
/// gets underscores behind it, so inputs are added first. For one thread at a time.
class OnnxGraph {
 public:
  using Type = onnx::TensorProto::DataType;

  explicit OnnxGraph(onnx::GraphProto& graph) : graph_(graph) {}

  /// A matrix of any number of rows.
  std::string input(const std::string& name, Type type, std::size_t columns);
  /// Declares the node of this name an output: a matrix, or without columns a vector.
  void output(const std::string& name, Type type, std::optional<std::size_t> columns);

  std::string tensor(const std::string& name,
                     const std::vector<std::int64_t>& shape,
                     const std::string& floats);
  std::string scalar(const std::string& name, double value);
  std::string list(const std::string& name, const std::vector<double>& values);
  std::string list(const std::string& name, const std::vector<std::int64_t>& values);
  std::string list(const std::string& name, const std::vector<std::string>& values);

  struct Attribute {
    const char* name;
    std::int64_t value;
  };
  /// A node, whose output has its name.
  std::string node(const char* type,
                   const std::string& name,
                   const std::vector<std::string>& inputs,
                   const std::vector<Attribute>& attributes = {});
  /// For each of the `words` the value at its place among the keys, or else `other`.
  std::string look_up(const std::string& words,
                      const std::vector<std::string>& keys,
                      const std::vector<float>& values,
                      float other);

  [[nodiscard]] bool uses_ml_domain() const { return uses_ml_domain_; }

 private:
  std::string take(std::string name);
  onnx::TensorProto& constant(const std::string& name,
                              Type type,
                              const std::vector<std::int64_t>& shape);
  /// Of the newest node.
  onnx::AttributeProto& attribute(const char* name, onnx::AttributeProto::AttributeType type);

  onnx::GraphProto& graph_;
  std::set<std::string> names_;
  bool uses_ml_domain_ = false;
};

}  // namespace gradmill::exchange
