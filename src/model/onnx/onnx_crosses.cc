#include "model/onnx/onnx_crosses.h"

#include <vector>

#include "ml/parameter_bytes.h"

namespace gradmill::exchange {
namespace {

std::string cast_to(OnnxGraph& graph, const std::string& x, onnx::TensorProto::DataType type) {
  return graph.node("Cast", x + ".cast", {x}, {{"to", type}});
}

std::string add_phase(OnnxGraph& graph,
                      const ml::CrossKey& key,
                      const std::string& name,
                      const std::string& rows) {
  const auto levels = static_cast<float>(key.levels);
  const std::string first = graph.gather_columns(name + ".first", rows, {key.position});
  const std::string second = graph.gather_columns(name + ".second", rows, {key.position + 1});
  const std::string negated = graph.node("Neg", name + ".negated", {first});
  std::string last = graph.node("Where",
                                name + ".quarters",
                                {graph.with_floats("LessOrEqual", name + ".falls", second, {0}),
                                 graph.with_floats("Add", name + ".early", negated, {1}),
                                 graph.with_floats("Add", name + ".late", first, {3})});
  last = graph.with_floats("Mul", name + ".intervals", last, {levels / 4});
  last = graph.with_floats("Add", name + ".level", last, {ml::CrossKey::kPhaseMargin});
  const std::string is_inside = graph.with_floats("Less", name + ".inside", last, {levels});
  return graph.node("Mul", name, {last, cast_to(graph, is_inside, onnx::TensorProto::FLOAT)});
}

/// Adds ml::CrossKey::level_of() as a float tensor [N, 1], whose fraction is to be dropped.
std::string add_level(OnnxGraph& graph,
                      const ml::CrossKey& key,
                      const std::string& name,
                      const std::string& rows) {
  if (key.kind == ml::KeyKind::kPhase) {
    return add_phase(graph, key, name, rows);
  }
  std::string value = graph.gather_columns(name + ".value", rows, {key.position});
  if (key.kind == ml::KeyKind::kId) {
    return value;
  }
  if (key.thresholds.empty()) {
    return graph.with_floats("Mul", name, value, {0});
  }
  const std::string reached =
      graph.with_floats("GreaterOrEqual", name + ".reached", value, key.thresholds);
  return graph.node("ReduceSum",
                    name,
                    {cast_to(graph, reached, onnx::TensorProto::FLOAT),
                     graph.list(name + ".axes", std::vector<std::int64_t>{1})});
}

}  // namespace

std::string add_cross_inputs(OnnxGraph& graph,
                             const ml::CrossTables& crosses,
                             const std::string& rows) {
  std::vector<std::string> parts;
  for (const auto& [keys, cells, values] : crosses.tables) {
    const std::string name =
        std::string(ml::CrossTables::kTensorPrefix) + std::to_string(parts.size());
    // No table has a cell with an unknown id, so such an id needs no test.
    std::string cell;
    for (const ml::CrossKey& key : keys) {
      const std::string level =
          cast_to(graph, add_level(graph, key, name + ".key", rows), onnx::TensorProto::INT64);
      if (cell.empty()) {
        cell = level;
        continue;
      }
      const std::string radix = graph.list(name + ".levels", std::vector<std::int64_t>{key.levels});
      const std::string shifted = graph.node("Mul", name + ".shifted", {cell, radix});
      cell = graph.node("Add", name + ".cell", {shifted, level});
    }
    const std::string row =
        graph.look_up_ids(cell, cells.empty() ? std::vector<std::int64_t>{-1} : cells);
    const std::string table = graph.tensor(
        name + ".values", {std::ssize(cells) + 1, crosses.width}, ml::bytes_from<float>(values));
    const std::string found = graph.node(
        "Gather", name + ".found", {table, cast_to(graph, row, onnx::TensorProto::INT64)});
    parts.push_back(graph.node("Flatten", name + ".inputs", {found}));
  }
  return graph.node("Concat", "crosses", parts, {{"axis", 1}});
}

}  // namespace gradmill::exchange
