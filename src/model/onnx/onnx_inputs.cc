#include "model/onnx/onnx_inputs.h"

#include <numbers>
#include <numeric>
#include <utility>

#include "ml/parameter_bytes.h"

namespace gradmill::exchange {

/// Values of a compact row that are transformed alike.
struct InputNodes::Group {
  std::vector<std::int64_t> sources;  ///< Positions in the row.
  std::vector<std::size_t> inputs;    ///< The dense inputs that result.
  std::vector<float> offsets;         ///< A bin's lower edge, or a category's id.
  std::vector<float> widths;          ///< Of bins.
  std::vector<std::int64_t> tables;   ///< The first row of each field's lookup table.
  std::int64_t table_rows = 0;

  void add(std::size_t source, std::size_t input, float offset = 0, float width = 1) {
    sources.push_back(static_cast<std::int64_t>(source));
    inputs.push_back(input);
    offsets.push_back(offset);
    widths.push_back(width);
  }
  /// Adds a field whose lookup table has a row per id, after one for unknown values.
  void add_table(std::size_t source, std::int64_t vocabulary) {
    sources.push_back(static_cast<std::int64_t>(source));
    tables.push_back(std::exchange(table_rows, table_rows + vocabulary + 1));
  }
};

InputNodes::InputNodes(OnnxGraph& graph, ml::InputLayout layout, std::string rows)
    : graph_(graph),
      layout_(std::move(layout)),
      rows_(std::move(rows)),
      order_(layout_.dense_inputs()) {
  Group copied, numbers, bins, one_hot, statistics, embeddings, periodic;
  const std::vector<ml::FieldOffsets> offsets = layout_.offsets();
  for (std::size_t n = 0; n < layout_.fields.size(); ++n) {
    const ml::InputField& field = layout_.fields[n];
    const std::size_t source = offsets[n].value;
    if (field.has_statistics() || field.has_embeddings()) {
      (field.has_statistics() ? statistics : embeddings).add_table(source, field.vocabulary);
    }
    if (field.encoding == ml::InputEncoding::kPeriodic) {
      periodic.sources.push_back(static_cast<std::int64_t>(source));
    }
    for (std::size_t k = 0; k < layout_.inputs_of(field); ++k) {
      const std::size_t input = offsets[n].input + k;
      if (field.has_statistics()) {
        statistics.inputs.push_back(input);
      } else if (field.encoding == ml::InputEncoding::kDense) {
        copied.add(source + k, input);
      } else if (field.encoding == ml::InputEncoding::kOneHot) {
        one_hot.add(source, input, static_cast<float>(k + 1));
      } else if (k == 0) {
        numbers.add(source, input);
      } else {
        bins.add(source, input, field.edges[k - 1], field.edges[k] - field.edges[k - 1]);
      }
    }
  }
  for (std::size_t k = 0; k < layout_.cross_inputs; ++k) {
    copied.add(offsets.back().value + k, offsets.back().input + k);
  }
  add_dense_parts(copied, numbers, bins, one_hot);
  place(statistics);
  if (!periodic.sources.empty()) {
    periodic.inputs.resize(offsets.front().input);
    std::ranges::iota(periodic.inputs, 0);
    place(periodic);
    const std::string numbers_of_waves = clipped("periodic", periodic);
    const std::string axes = graph_.list("periodic.axes", std::vector<std::int64_t>{2});
    periodic_numbers_ = graph_.node("Unsqueeze", "periodic.numbers", {numbers_of_waves, axes});
  }
  statistics_rows_ = table_rows("statistics", statistics);
  embedding_rows_ = table_rows("embedding", embeddings);
}

void InputNodes::add_dense_parts(const Group& copied,
                                 const Group& numbers,
                                 const Group& bins,
                                 const Group& one_hot) {
  if (!copied.inputs.empty()) {
    parts_.push_back(select("dense", copied));
    place(copied);
  }
  if (!numbers.inputs.empty()) {
    parts_.push_back(clipped("numbers", numbers));
    place(numbers);
  }
  if (!bins.inputs.empty()) {
    const std::string above =
        graph_.with_floats("Sub", "bins.centered", select("bins.numbers", bins), bins.offsets);
    const std::string fraction = graph_.with_floats("Div", "bins.scaled", above, bins.widths);
    parts_.push_back(graph_.with_floats("Sub", "bins", graph_.clip_floats(fraction, 0, 1), {0.5F}));
    place(bins);
  }
  if (!one_hot.inputs.empty()) {
    const std::string matches = graph_.with_floats(
        "Equal", "one_hot.matches", select("one_hot.ids", one_hot), one_hot.offsets);
    parts_.push_back(graph_.node("Cast", "one_hot", {matches}, {{"to", onnx::TensorProto::FLOAT}}));
    place(one_hot);
  }
}

std::string InputNodes::clipped(const std::string& name, const Group& numbers) {
  const std::string z = select(name + ".standardized", numbers);
  const std::string ratio = graph_.with_floats("Div", name + ".ratio", z, {layout_.clip});
  const std::string square = graph_.node("Mul", name + ".square", {ratio, ratio});
  const std::string sum = graph_.with_floats("Add", name + ".sum", square, {1});
  return graph_.node("Div", name + ".clipped", {z, graph_.node("Sqrt", name + ".root", {sum})});
}

/// Returns [N, periodic fields * periodic_width].
std::string InputNodes::periodic_outputs(const std::string& name, const PeriodicTensors& periodic) {
  const std::int64_t fields = layout_.periodic_fields();
  const std::int64_t waves = std::ssize(periodic.frequencies) / fields;
  const auto in_radians = [&](const char* suffix, std::vector<float> turns) {
    for (float& value : turns) {
      value = static_cast<float>(2 * std::numbers::pi * value);
    }
    return graph_.tensor(name + suffix, {fields, waves}, ml::bytes_from<float>(turns));
  };
  const auto apply =
      [&](const char* type, const char* suffix, const std::vector<std::string>& inputs) {
        return graph_.node(type, name + suffix, inputs);
      };
  std::string x =
      apply("Mul", ".scaled", {periodic_numbers_, in_radians(".frequency", periodic.frequencies)});
  x = apply(
      "Cos", ".cosines", {apply("Add", ".angles", {x, in_radians(".phase", periodic.phases)})});
  x = apply(
      "Unsqueeze", ".columns", {x, graph_.list(name + ".axes", std::vector<std::int64_t>{3})});
  const std::string weights = graph_.tensor(name + ".weight",
                                            {fields, layout_.periodic_width, waves},
                                            ml::bytes_from<float>(periodic.weights));
  return apply("Flatten", ".outputs", {apply("MatMul", ".sums", {weights, x})});
}

std::string InputNodes::select(const std::string& name, const Group& group) {
  return graph_.gather_columns(name, rows_, group.sources);
}

std::string InputNodes::table_rows(const std::string& name, const Group& group) {
  if (group.sources.empty()) {
    return "";
  }
  const std::string ids = graph_.node(
      "Cast", name + ".ids", {select(name + ".fields", group)}, {{"to", onnx::TensorProto::INT64}});
  return graph_.node("Add", name + ".rows", {ids, graph_.list(name + ".offsets", group.tables)});
}

void InputNodes::place(const Group& group) {
  for (const std::size_t input : group.inputs) {
    order_[input] = placed_++;
  }
}

std::string InputNodes::dense(const std::string& prefix,
                              std::span<const float> statistics,
                              const PeriodicTensors& periodic) {
  std::vector<std::string> parts = parts_;
  if (!statistics.empty()) {
    const std::int64_t columns = layout_.statistics;
    const std::string table = graph_.tensor(prefix + "statistics",
                                            {std::ssize(statistics) / columns, columns},
                                            ml::bytes_from(statistics));
    const std::string found = graph_.node("Gather", table + ".found", {table, statistics_rows_});
    parts.push_back(graph_.node("Flatten", table + ".inputs", {found}));
  }
  if (!periodic_numbers_.empty()) {
    parts.push_back(periodic_outputs(prefix + "periodic", periodic));
  }
  return graph_.gather_columns(
      prefix + "inputs", graph_.node("Concat", prefix + "parts", parts, {{"axis", 1}}), order_);
}

std::string InputNodes::embedded(const std::string& prefix, std::span<const float> matrix) {
  const std::size_t units = matrix.size() / layout_.embedding_rows();
  std::string bytes;
  std::int64_t rows = 0;
  for (const ml::InputField& field : layout_.fields) {
    if (field.has_embeddings()) {
      bytes.append(units * sizeof(float), '\0');  // An unknown value contributes nothing.
      bytes += ml::bytes_from(matrix.first(field.vocabulary * units));
      matrix = matrix.subspan(field.vocabulary * units);
      rows += field.vocabulary + 1;
    }
  }
  const std::string table =
      graph_.tensor(prefix + "embedding", {rows, static_cast<std::int64_t>(units)}, bytes);
  const std::string found = graph_.node("Gather", table + ".found", {table, embedding_rows_});
  const std::string axes = graph_.list(table + ".axes", std::vector<std::int64_t>{1});
  return graph_.node("ReduceSum", table + ".sum", {found, axes}, {{"keepdims", 0}});
}

}  // namespace gradmill::exchange
