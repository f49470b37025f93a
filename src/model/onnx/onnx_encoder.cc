// To keep the graph small, all numeric columns form one matrix of doubles. Each kind of feature is
// computed for all its columns at once, and a final Gather restores the encoder's feature order.
#include "model/onnx/onnx_encoder.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <map>
#include <numeric>
#include <ranges>

#include "ml/parameter_bytes.h"
#include "model/onnx/onnx_file.h"
#include "table/cell_text.h"

namespace gradmill::exchange {
namespace {

using onnx::TensorProto;
using Element = GraphInput::Element;

/// Returns whether a float input would lose too much precision. onnx_file.h states the rule.
bool needs_double(const table::NumericInput& input) {
  const auto is_coarse = [](double position, double width) {
    return std::abs(position) > std::min(0x1p24, 1000 * width) || width < 1e-30 || width > 1e30;
  };
  for (std::size_t n = 1; n < input.edges.size(); ++n) {
    if (is_coarse(input.edges[n], input.edges[n] - input.edges[n - 1])) {
      return true;
    }
  }
  if (std::ranges::any_of(input.codes, [](double code) { return std::abs(code) > 0x1p24; })) {
    return true;
  }
  // An unscaled column has an offset only if the encoder found float too coarse for it.
  return !input.date_format.empty() || is_coarse(input.mean, input.deviation) ||
         (!input.is_clipped && input.mean != 0);
}

OnnxGraph::Type type_of(Element element) {
  return element == Element::kText     ? TensorProto::STRING
         : element == Element::kDouble ? TensorProto::DOUBLE
                                       : TensorProto::FLOAT;
}

Element element_of(const table::Encoder& encoder, std::size_t column) {
  const auto* const number = std::get_if<table::NumericInput>(&encoder.columns()[column].input);
  if (number == nullptr) {
    return Element::kText;
  }
  // A difference or a ratio of two close numbers magnifies their rounding errors.
  const auto magnifies_errors = [&](const table::DerivedColumn& derived) {
    const bool is_additive = derived.operation == table::DerivedColumn::Operation::kDifference ||
                             derived.operation == table::DerivedColumn::Operation::kSum;
    table::NumericInput errors = derived.input;
    errors.mean = is_additive ? std::abs(number->mean) + number->deviation : errors.mean;
    errors.edges.clear();
    return (derived.left == column || derived.right == column) && needs_double(errors);
  };
  return needs_double(*number) || std::ranges::any_of(encoder.derived(), magnifies_errors)
             ? Element::kDouble
             : Element::kFloat;
}

/// Returns a column's graph input name, adding underscores if it is empty or names an output.
std::string input_name(std::string name, const std::vector<table::EncodedColumn>& columns) {
  if (name.empty() || name == kProbabilities || name == kRegressionOutput || name == kLabel) {
    do {
      name += '_';
    } while (std::any_of(
        columns.begin(), columns.end(), [&](const auto& column) { return column.name == name; }));
  }
  return name;
}

/// Features of one kind, each a function of (x - offset) / unit.
struct FeatureGroup {
  std::vector<std::int64_t> sources;  ///< Column index of each x in the numeric input matrix.
  std::vector<std::size_t> indices;   ///< Index of each feature in the encoder's output.
  std::vector<double> offsets;
  std::vector<double> units;

  void add(std::int64_t source, std::size_t position, double offset = 0, double unit = 1) {
    sources.push_back(source);
    indices.push_back(position);
    offsets.push_back(offset);
    units.push_back(unit);
  }
};

std::string as_doubles(OnnxGraph& graph, const std::string& numbers) {
  return graph.node("Cast", numbers + ".double", {numbers}, {{"to", TensorProto::DOUBLE}});
}

/// Builds the graph nodes that encode columns. `position` is the index of a column's first feature.
class FeatureNodes {
 public:
  FeatureNodes(OnnxGraph& graph, const table::Encoder& encoder)
      : graph_(graph), is_compact_(encoder.is_compact()), order_(encoder.features()) {}

  void plan_number(const table::NumericInput& input, std::size_t position) {
    const std::int64_t source = std::ssize(medians_);
    medians_.push_back(input.median.value_or(std::numeric_limits<double>::quiet_NaN()));
    (input.is_clipped && !is_compact_ ? soft_clipped_ : linear_)
        .add(source, position++, input.mean, input.deviation);
    if (is_compact_ && !input.codes.empty()) {
      coded_.push_back({&input, source, position++});
    }
    if (input.has_missing_indicator) {
      missing_.add(source, position++);
    }
    for (std::size_t n = 0; !is_compact_ && n + 1 < input.edges.size(); ++n) {
      bins_.add(source, position++, input.edges[n], input.edges[n + 1] - input.edges[n]);
    }
    for (const double period : input.periods) {
      periodic_.add(source, position++, 0, period);
      periodic_.add(source, position++, -period / 4, period);
    }
  }

  /// Adds the nodes for all columns passed to plan_number(). `numbers` is double [N, columns].
  void add_numbers(const std::string& numbers) {
    // Infinity is missing too. Older runtimes have no IsNaN and no IsInf for doubles.
    const std::string known =
        with("Less", "known", graph_.node("Abs", "magnitudes", {numbers}), HUGE_VAL);
    const std::string filled =
        graph_.node("Where", "filled", {known, numbers, graph_.list("medians", medians_)});
    if (!linear_.indices.empty()) {
      const std::string z = scaled("straight", filled, linear_);
      keep(is_compact_ ? clipped(z, -table::kCompactNumberMax, table::kCompactNumberMax) : z,
           linear_.indices);
    }
    for (const CodedColumn& column : coded_) {
      add_code(column, filled, known);
    }
    if (!soft_clipped_.indices.empty()) {
      const std::string z = clipped(scaled("bent", filled, soft_clipped_), -1e9, 1e9);
      const std::string third = with("Div", "bent.third", z, 3);
      const std::string square = graph_.node("Mul", "bent.square", {third, third});
      const std::string root =
          graph_.node("Sqrt", "bent.root", {with("Add", "bent.sum", square, 1)});
      keep(graph_.node("Div", "bent", {z, root}), soft_clipped_.indices);
    }
    if (!missing_.indices.empty()) {
      keep(graph_.node(
               "Not", "missing", {graph_.gather_columns("missing.known", known, missing_.sources)}),
           missing_.indices);
    }
    if (!bins_.indices.empty()) {
      keep(with("Sub", "bins", clipped(scaled("bins", filled, bins_), 0, 1), 0.5), bins_.indices);
    }
    if (!periodic_.indices.empty()) {
      // The triangle wave is written as 1 - 4 |p - round(p)| to avoid Floor on doubles.
      const std::string p = scaled("turns", filled, periodic_);
      const std::string rest =
          graph_.node("Sub", "turns.rest", {p, graph_.node("Round", "turns.whole", {p})});
      const std::string distance = graph_.node("Abs", "turns.distance", {rest});
      keep(with("Add", "turns", with("Mul", "turns.fall", distance, -4), 1), periodic_.indices);
    }
  }

  void add_category(const table::EncodedColumn& column,
                    const std::string& categories,
                    std::size_t position) {
    const auto& input = std::get<table::CategoricalInput>(column.input);
    const std::vector<std::string>& values = input.values;
    if (is_compact_ && !input.is_binary()) {
      std::vector<float> ids(values.size());
      std::iota(ids.begin(), ids.end(), 1.0F);
      const float other = input.has_others ? static_cast<float>(values.size() + 1) : 0;
      keep(values.empty() ? graph_.look_up(categories, {""}, {other}, other)
                          : look_up_padded(categories, values, ids, other),
           {position});
      return;
    }
    std::vector<std::size_t> indices(column.features());
    std::iota(indices.begin(), indices.end(), position);
    if (indices.empty()) {
      return;
    }
    if (values.empty()) {
      keep(graph_.look_up(categories, {""}, {1}, 1), indices);  // Every category maps to "other".
    } else if (indices.size() < values.size()) {
      keep(look_up_padded(categories, values, {-1, 1}, 0), indices);
    } else {
      std::vector<float> codes(indices.size());
      std::iota(codes.begin(), codes.end(), 0.0F);
      const std::string all =
          graph_.tensor(categories + ".codes", {std::ssize(codes)}, ml::bytes_from<float>(codes));
      codes.resize(values.size());
      const std::string code =
          look_up_padded(categories, values, codes, static_cast<float>(values.size()));
      keep(graph_.node("Equal", categories + ".one_hot", {code, all}), indices);
    }
  }

  /// Returns the mean that each of the `categories` stands for in `column`, as a double.
  std::string add_means(const table::DerivedColumn& column,
                        const table::CategoricalInput& input,
                        const std::string& categories) {
    const std::vector<float> known(column.means.begin(), column.means.end() - 1);
    return as_doubles(graph_, look_up_padded(categories, input.values, known, column.means.back()));
  }

  /// Adds the constant feature of a compact row that has only ids.
  void add_zero(std::size_t position) {
    keep(graph_.node("Sub", "zero", {parts_.front(), parts_.front()}), {position});
  }

  std::string joined() {
    const std::string all = graph_.node("Concat", "encoded", parts_, {{"axis", 1}});
    return std::is_sorted(order_.begin(), order_.end())
               ? all
               : graph_.gather_columns("ordered", all, order_);
  }

 private:
  struct CodedColumn {
    const table::NumericInput* input = nullptr;
    std::int64_t source = 0;
    std::size_t position = 0;
  };

  /// Like OnnxGraph::look_up(), but also finds the keys with spaces around them, as onnx_file.h
  /// describes. Opset 13 cannot trim a string.
  std::string look_up_padded(const std::string& categories,
                             const std::vector<std::string>& keys,
                             const std::vector<float>& values,
                             float other) {
    constexpr std::size_t kFurtherKeysMax = 1024;
    const std::size_t trailing_max = std::min<std::size_t>(64, kFurtherKeysMax / keys.size());
    std::vector<std::pair<std::size_t, std::size_t>> paddings = {{0, 0}, {1, 0}, {0, 1}, {1, 1}};
    for (std::size_t spaces = 2; spaces <= trailing_max; ++spaces) {
      paddings.emplace_back(0, spaces);
      paddings.emplace_back(spaces, 0);
    }
    std::map<std::string, float> padded;
    for (const auto& [before, after] : paddings) {
      for (std::size_t n = 0; n < keys.size(); ++n) {
        padded.try_emplace(std::string(before, ' ') + keys[n] + std::string(after, ' '), values[n]);
      }
    }
    return graph_.look_up(categories,
                          std::ranges::to<std::vector>(std::views::keys(padded)),
                          std::ranges::to<std::vector>(std::views::values(padded)),
                          other);
  }

  /// Adds the id of a number's exact value or of a date's day, which is 0 if it is unknown.
  void add_code(const CodedColumn& column, const std::string& filled, const std::string& known) {
    constexpr double kSecondsPerDay = 86'400;
    constexpr double kIntegerMax = 0x1p62;
    const std::string name = "codes." + std::to_string(column.source);
    std::string x = graph_.gather_columns(name + ".number", filled, {column.source});
    if (!column.input->date_format.empty()) {
      x = floor(with("Div", name + ".days", x, kSecondsPerDay));
    }
    std::vector<std::int64_t> keys;
    keys.reserve(column.input->codes.size());
    for (const double code : column.input->codes) {
      keys.push_back(static_cast<std::int64_t>(std::clamp(code, -kIntegerMax, kIntegerMax)));
    }
    const std::string integer =
        graph_.node("Cast", name + ".integer", {x}, {{"to", TensorProto::INT64}});
    const std::string is_exact =
        graph_.node("Equal", name + ".exact", {x, as_doubles(graph_, integer)});
    const std::string is_valid =
        graph_.node("And",
                    name + ".valid",
                    {is_exact, graph_.gather_columns(name + ".known", known, {column.source})});
    const std::string mask =
        graph_.node("Cast", name + ".mask", {is_valid}, {{"to", TensorProto::FLOAT}});
    keep(graph_.node("Mul", name, {graph_.look_up_ids(integer, keys), mask}), {column.position});
  }

  /// Older runtimes have no Floor for doubles.
  std::string floor(const std::string& x) {
    const std::string nearest = graph_.node("Round", x + ".nearest", {x});
    const std::string is_above = graph_.node("Greater", x + ".above", {nearest, x});
    return graph_.node("Sub", x + ".floor", {nearest, as_doubles(graph_, is_above)});
  }

  std::string scaled(const std::string& name,
                     const std::string& numbers,
                     const FeatureGroup& group) {
    const std::string x = graph_.gather_columns(name + ".numbers", numbers, group.sources);
    const std::string centered =
        graph_.node("Sub", name + ".centered", {x, graph_.list(name + ".offsets", group.offsets)});
    return graph_.node(
        "Div", name + ".scaled", {centered, graph_.list(name + ".units", group.units)});
  }

  std::string with(const char* type,
                   const std::string& name,
                   const std::string& x,
                   double operand) {
    return graph_.node(type, name, {x, graph_.scalar(name + ".operand", operand)});
  }

  std::string clipped(const std::string& x, double low, double high) {
    return graph_.node("Clip",
                       x + ".clipped",
                       {x, graph_.scalar(x + ".low", low), graph_.scalar(x + ".high", high)});
  }

  void keep(const std::string& part, const std::vector<std::size_t>& indices) {
    parts_.push_back(graph_.node("Cast", part + ".float", {part}, {{"to", TensorProto::FLOAT}}));
    for (const std::size_t position : indices) {
      order_[position] = kept_++;
    }
  }

  OnnxGraph& graph_;
  bool is_compact_;
  std::vector<CodedColumn> coded_;
  std::vector<double> medians_;
  FeatureGroup linear_, soft_clipped_, missing_, bins_, periodic_;
  std::vector<std::string> parts_;
  std::vector<std::int64_t> order_;  ///< Column index of each feature in the concatenated parts.
  std::int64_t kept_ = 0;
};

/// Casts an input to double, and replaces the user's missing-value markers with NaN.
std::string numbers_or_nan(OnnxGraph& graph,
                           const std::string& input,
                           Element element,
                           const table::TextFormat& format) {
  std::string numbers = as_doubles(graph, input);
  for (const double marker : table::na_numbers(format)) {
    const bool is_rounded =
        element == Element::kFloat && std::abs(marker) <= std::numeric_limits<float>::max();
    const std::string is_marker = graph.node(
        "Equal",
        input + ".is_marker",
        {numbers,
         graph.scalar(input + ".marker", is_rounded ? static_cast<float>(marker) : marker)});
    const std::string nan = graph.scalar(input + ".nan", std::numeric_limits<double>::quiet_NaN());
    const std::string name = input + ".unmarked";
    numbers = graph.node("Where", name, {is_marker, nan, numbers});
  }
  return numbers;
}

bool is_plain_numeric(const table::EncodedColumn& column) {
  const auto* const number = std::get_if<table::NumericInput>(&column.input);
  return number != nullptr && number->date_format.empty();
}

/// Returns `numbers`, double [N, numeric columns], with a further column for each derived one.
std::string with_derived(OnnxGraph& graph,
                         FeatureNodes& features,
                         const table::Encoder& encoder,
                         std::span<const std::string> inputs,
                         const std::string& numbers) {
  constexpr std::array kOperators = {"Div", "Sub", "Mul", "Add"};
  const std::vector<table::EncodedColumn>& columns = encoder.columns();
  // An infinite operand is missing too, and its product with 0 is NaN.
  const std::string zeros = graph.node("Mul", "operands.zeros", {numbers, graph.scalar("0", 0)});
  const std::string operands = graph.node("Add", "operands", {numbers, zeros});
  const auto operand = [&](std::uint32_t column) {
    const auto is_number = [](const table::EncodedColumn& other) {
      return std::holds_alternative<table::NumericInput>(other.input);
    };
    return graph.gather_columns(
        "operand." + std::to_string(column),
        operands,
        {std::ranges::count_if(std::span(columns).first(column), is_number)});
  };
  std::vector<std::string> parts = {numbers};
  std::size_t position = encoder.derived_offset();
  for (const table::DerivedColumn& column : encoder.derived()) {
    const auto* const category = std::get_if<table::CategoricalInput>(&columns[column.right].input);
    parts.push_back(graph.node(
        kOperators.at(std::to_underlying(column.operation)),
        "derived." + std::to_string(parts.size()),
        {operand(column.left),
         category != nullptr ? features.add_means(column, *category, inputs[column.right])
                             : operand(column.right)}));
    features.plan_number(column.input, position);
    position += column.input.has_missing_indicator ? 2 : 1;
  }
  return graph.node("Concat", "numbers.derived", parts, {{"axis", 1}});
}

}  // namespace

std::vector<GraphInput> graph_inputs(const table::Encoder& encoder) {
  const std::vector<table::EncodedColumn>& columns = encoder.columns();
  if (std::all_of(columns.begin(), columns.end(), is_plain_numeric)) {
    const bool is_double = std::ranges::any_of(
        std::views::iota(0UZ, columns.size()),
        [&](std::size_t n) { return element_of(encoder, n) == Element::kDouble; });
    return {{kFeatures, is_double ? Element::kDouble : Element::kFloat, columns.size()}};
  }
  std::vector<GraphInput> inputs;
  inputs.reserve(columns.size());
  for (std::size_t n = 0; n < columns.size(); ++n) {
    inputs.push_back({input_name(columns[n].name, columns), element_of(encoder, n)});
  }
  return inputs;
}

std::string add_encoder(OnnxGraph& graph, const table::Encoder& encoder) {
  const std::vector<table::EncodedColumn>& columns = encoder.columns();
  const bool is_matrix = std::all_of(columns.begin(), columns.end(), is_plain_numeric);
  std::vector<std::string> inputs;
  std::vector<std::string> numbers;
  const std::vector<GraphInput> described = graph_inputs(encoder);
  const table::TextFormat& format = encoder.header().format;
  inputs.reserve(described.size());
  for (const GraphInput& input : described) {
    inputs.push_back(graph.input(input.name, type_of(input.element), input.columns));
  }
  if (is_matrix) {
    numbers.push_back(numbers_or_nan(graph, inputs.front(), described.front().element, format));
  }
  FeatureNodes features(graph, encoder);
  std::size_t position = 0;
  for (std::size_t n = 0; n < columns.size(); ++n) {
    if (const auto* const number = std::get_if<table::NumericInput>(&columns[n].input)) {
      features.plan_number(*number, position);
      if (!is_matrix) {
        numbers.push_back(number->date_format.empty()
                              ? numbers_or_nan(graph, inputs[n], described[n].element, format)
                              : as_doubles(graph, inputs[n]));
      }
    } else {
      features.add_category(columns[n], inputs[n], position);
    }
    position += encoder.is_compact()
                    ? ml::InputLayout{table::compact_fields(columns[n])}.row_width()
                    : columns[n].features();
  }
  if (position < encoder.features() && encoder.derived().empty()) {
    features.add_zero(position);
  }
  if (!numbers.empty()) {
    const std::string all = graph.node("Concat", "numbers", numbers, {{"axis", 1}});
    features.add_numbers(
        encoder.derived().empty() ? all : with_derived(graph, features, encoder, inputs, all));
  }
  return features.joined();
}

}  // namespace gradmill::exchange
