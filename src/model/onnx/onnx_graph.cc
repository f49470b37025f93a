#include "model/onnx/onnx_graph.h"

#include <numeric>

#include "ml/parameter_bytes.h"

namespace gradmill::exchange {
namespace {

std::string describe(onnx::ValueInfoProto& value,
                     const std::string& name,
                     OnnxGraph::Type type,
                     std::optional<std::size_t> columns) {
  value.set_name(name);
  onnx::TypeProto::Tensor& tensor = *value.mutable_type()->mutable_tensor_type();
  tensor.set_elem_type(type);
  tensor.mutable_shape()->add_dim()->set_dim_param("N");
  if (columns) {
    tensor.mutable_shape()->add_dim()->set_dim_value(static_cast<std::int64_t>(*columns));
  }
  return name;
}

}  // namespace

std::string OnnxGraph::input(const std::string& name, Type type, std::size_t columns) {
  return describe(*graph_.add_input(), unique_name(name), type, columns);
}

void OnnxGraph::output(const std::string& name, Type type, std::optional<std::size_t> columns) {
  describe(*graph_.add_output(), name, type, columns);
}

std::string OnnxGraph::tensor(const std::string& name,
                              const std::vector<std::int64_t>& shape,
                              const std::string& floats) {
  onnx::TensorProto& added = constant(name, onnx::TensorProto::FLOAT, shape);
  added.set_raw_data(floats);
  return added.name();
}

std::string OnnxGraph::scalar(const std::string& name, double value) {
  onnx::TensorProto& added = constant(name, onnx::TensorProto::DOUBLE, {});
  added.add_double_data(value);
  return added.name();
}

std::string OnnxGraph::list(const std::string& name, const std::vector<double>& values) {
  onnx::TensorProto& added = constant(name, onnx::TensorProto::DOUBLE, {std::ssize(values)});
  added.mutable_double_data()->Add(values.begin(), values.end());
  return added.name();
}

std::string OnnxGraph::list(const std::string& name, const std::vector<std::int64_t>& values) {
  onnx::TensorProto& added = constant(name, onnx::TensorProto::INT64, {std::ssize(values)});
  added.mutable_int64_data()->Add(values.begin(), values.end());
  return added.name();
}

std::string OnnxGraph::list(const std::string& name, const std::vector<std::string>& values) {
  onnx::TensorProto& added = constant(name, onnx::TensorProto::STRING, {std::ssize(values)});
  added.mutable_string_data()->Add(values.begin(), values.end());
  return added.name();
}

std::string OnnxGraph::node(const char* type,
                            const std::string& name,
                            const std::vector<std::string>& inputs,
                            const std::vector<Attribute>& attributes) {
  onnx::NodeProto& added = *graph_.add_node();
  added.set_op_type(type);
  added.set_name(unique_name(name));
  added.mutable_input()->Add(inputs.begin(), inputs.end());
  added.add_output(added.name());
  for (const Attribute& integer : attributes) {
    attribute(integer.name, onnx::AttributeProto::INT).set_i(integer.value);
  }
  return added.name();
}

std::string OnnxGraph::with_floats(const char* type,
                                   const std::string& name,
                                   const std::string& x,
                                   const std::vector<float>& operand) {
  return node(
      type,
      name,
      {x, tensor(name + ".operand", {std::ssize(operand)}, ml::bytes_from<float>(operand))});
}

std::string OnnxGraph::clip_floats(const std::string& x, float low, float high) {
  return node("Clip",
              x + ".clipped",
              {x,
               tensor(x + ".low", {}, ml::bytes_from<float>({&low, 1})),
               tensor(x + ".high", {}, ml::bytes_from<float>({&high, 1}))});
}

std::string OnnxGraph::gather_columns(const std::string& name,
                                      const std::string& matrix,
                                      const std::vector<std::int64_t>& columns) {
  return node("Gather", name, {matrix, list(name + ".columns", columns)}, {{"axis", 1}});
}

std::string OnnxGraph::look_up_ids(const std::string& numbers,
                                   const std::vector<std::int64_t>& keys) {
  std::vector<float> ids(keys.size());
  std::iota(ids.begin(), ids.end(), 1.0F);
  std::string name = label_encoder(numbers, ids, 0);
  attribute("keys_int64s", onnx::AttributeProto::INTS)
      .mutable_ints()
      ->Add(keys.begin(), keys.end());
  return name;
}

std::string OnnxGraph::look_up(const std::string& categories,
                               const std::vector<std::string>& keys,
                               const std::vector<float>& values,
                               float other) {
  std::string name = label_encoder(categories, values, other);
  attribute("keys_strings", onnx::AttributeProto::STRINGS)
      .mutable_strings()
      ->Add(keys.begin(), keys.end());
  return name;
}

std::string OnnxGraph::ml_node(const char* type,
                               const std::string& name,
                               const std::string& input) {
  std::string added = node(type, name, {input});
  graph_.mutable_node()->rbegin()->set_domain(kMlDomain);
  uses_ml_domain_ = true;
  return added;
}

std::string OnnxGraph::label_encoder(const std::string& input,
                                     const std::vector<float>& values,
                                     float other) {
  std::string name = ml_node("LabelEncoder", input + ".code", input);
  attribute("values_floats", onnx::AttributeProto::FLOATS)
      .mutable_floats()
      ->Add(values.begin(), values.end());
  attribute("default_float", onnx::AttributeProto::FLOAT).set_f(other);
  return name;
}

std::string OnnxGraph::unique_name(std::string name) {
  while (!names_.insert(name).second) {
    name += '_';
  }
  return name;
}

onnx::TensorProto& OnnxGraph::constant(const std::string& name,
                                       Type type,
                                       const std::vector<std::int64_t>& shape) {
  onnx::TensorProto& added = *graph_.add_initializer();
  added.set_name(unique_name(name));
  added.set_data_type(type);
  added.mutable_dims()->Add(shape.begin(), shape.end());
  return added;
}

onnx::AttributeProto& OnnxGraph::attribute(const char* name,
                                           onnx::AttributeProto::AttributeType type) {
  onnx::AttributeProto& added = *graph_.mutable_node()->rbegin()->add_attribute();
  added.set_name(name);
  added.set_type(type);
  return added;
}

}  // namespace gradmill::exchange
