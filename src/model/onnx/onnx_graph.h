// A small builder for ONNX graphs.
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
inline constexpr const char* kRegressionOutput = "predictions";
inline constexpr const char* kLabel = "label";
inline constexpr const char* kMlDomain = "ai.onnx.ml";

/// Adds inputs, constants and nodes to a caller-owned ONNX graph. Methods return the name of the
/// new value, with underscores appended if needed for uniqueness; add inputs first so that they
/// keep their names. Not thread-safe.
class OnnxGraph {
 public:
  using Type = onnx::TensorProto::DataType;

  explicit OnnxGraph(onnx::GraphProto& graph) : graph_(graph) {}

  /// Adds a graph input of shape [N, columns], where N is the dynamic batch size.
  std::string input(const std::string& name, Type type, std::size_t columns);
  /// Marks the tensor `name` as a graph output of shape [N, columns], where N is the batch size.
  /// The shape is [N] if `columns` is nullopt.
  void output(const std::string& name, Type type, std::optional<std::size_t> columns);

  /// Adds a constant tensor from raw little-endian float32 bytes.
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
  /// Adds a node that applies the operator `type`. The node and its single output share a name.
  std::string node(const char* type,
                   const std::string& name,
                   const std::vector<std::string>& inputs,
                   const std::vector<Attribute>& attributes = {});
  /// Adds a binary operator on the float matrix `x` and a constant: one value, or one per column.
  std::string with_floats(const char* type,
                          const std::string& name,
                          const std::string& x,
                          const std::vector<float>& operand);
  /// Adds a node that limits the float tensor `x` to [low, high].
  std::string clip_floats(const std::string& x, float low, float high);
  std::string gather_columns(const std::string& name,
                             const std::string& matrix,
                             const std::vector<std::int64_t>& columns);
  /// Adds a LabelEncoder node that maps the int64 tensor `numbers` from `keys[i]` to the float
  /// i + 1, and any unlisted number to 0.
  std::string look_up_ids(const std::string& numbers, const std::vector<std::int64_t>& keys);
  /// Adds a LabelEncoder node that maps each string of the tensor `categories` from `keys[i]` to
  /// `values[i]`, and any unlisted string to `other`.
  std::string look_up(const std::string& categories,
                      const std::vector<std::string>& keys,
                      const std::vector<float>& values,
                      float other);

  /// Adds a node whose operator belongs to kMlDomain.
  std::string ml_node(const char* type, const std::string& name, const std::string& input);
  /// Adds an attribute to the most recently added node. The reference stays valid.
  onnx::AttributeProto& attribute(const char* name, onnx::AttributeProto::AttributeType type);

  [[nodiscard]] bool uses_ml_domain() const { return uses_ml_domain_; }

 private:
  /// Adds a LabelEncoder node that still lacks its keys.
  std::string label_encoder(const std::string& input,
                            const std::vector<float>& values,
                            float other);
  std::string unique_name(std::string name);
  onnx::TensorProto& constant(const std::string& name,
                              Type type,
                              const std::vector<std::int64_t>& shape);

  onnx::GraphProto& graph_;
  std::set<std::string> names_;
  bool uses_ml_domain_ = false;
};

}  // namespace gradmill::exchange
