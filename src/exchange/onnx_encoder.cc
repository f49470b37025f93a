// All numbers make one matrix of doubles. Each kind of feature is calculated for all its columns at
// once, and one Gather puts the features into the encoder's order.
#include "exchange/onnx_encoder.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <numeric>

#include "exchange/onnx_file.h"
#include "ml/parameter_bytes.h"

namespace gradmill::exchange {
namespace {

using onnx::TensorProto;
using Element = GraphInput::Element;

/// Whether rounding to float would cost the column its digits, by the rule in onnx_file.h.
bool needs_double(const table::NumberInput& input) {
  const auto is_coarse = [](double place, double width) {
    return std::abs(place) > std::min(0x1p24, 1000 * width) || width < 1e-30 || width > 1e30;
  };
  for (std::size_t n = 1; n < input.edges.size(); ++n) {
    if (is_coarse(input.edges[n], input.edges[n] - input.edges[n - 1])) {
      return true;
    }
  }
  // A column that is not scaled has a mean only if floats were found too coarse for it.
  return !input.date_format.empty() || is_coarse(input.mean, input.deviation) ||
         (!input.is_bent && input.mean != 0);
}

OnnxGraph::Type type_of(Element element) {
  return element == Element::kText     ? TensorProto::STRING
         : element == Element::kDouble ? TensorProto::DOUBLE
                                       : TensorProto::FLOAT;
}

Element element_of(const table::EncodedColumn& column) {
  const auto* const number = std::get_if<table::NumberInput>(&column.input);
  if (number == nullptr) {
    return Element::kText;
  }
  return needs_double(*number) ? Element::kDouble : Element::kFloat;
}

/// The column's own name, unless that is an output's or empty.
std::string input_name(std::string name, const std::vector<table::EncodedColumn>& columns) {
  if (name.empty() || name == kProbabilities || name == kAmounts || name == kLabel) {
    do {
      name += '_';
    } while (std::any_of(
        columns.begin(), columns.end(), [&](const auto& one) { return one.name == name; }));
  }
  return name;
}

/// Features of one kind, each a function of (x - offset) / unit.
struct FeatureGroup {
  std::vector<std::int64_t> sources;  ///< The column of x among the numbers.
  std::vector<std::size_t> places;    ///< Among the encoder's features.
  std::vector<double> offsets;
  std::vector<double> units;

  void add(std::int64_t source, std::size_t place, double offset = 0, double unit = 1) {
    sources.push_back(source);
    places.push_back(place);
    offsets.push_back(offset);
    units.push_back(unit);
  }
};

/// Collects the features of columns. `place` is that of a column's first among all.
class FeatureNodes {
 public:
  FeatureNodes(OnnxGraph& graph, std::size_t features) : graph_(graph), order_(features) {}

  void plan_number(const table::NumberInput& input, std::size_t place) {
    const std::int64_t source = std::ssize(middles_);
    middles_.push_back(input.middle.value_or(std::numeric_limits<double>::quiet_NaN()));
    (input.is_bent ? bent_ : straight_).add(source, place++, input.mean, input.deviation);
    if (input.has_gaps) {
      gaps_.add(source, place++);
    }
    for (std::size_t n = 0; n + 1 < input.edges.size(); ++n) {
      bins_.add(source, place++, input.edges[n], input.edges[n + 1] - input.edges[n]);
    }
    for (const double period : input.periods) {
      turns_.add(source, place++, 0, period);
      turns_.add(source, place++, -period / 4, period);
    }
  }

  /// `numbers` is double [N, planned columns].
  void add_numbers(const std::string& numbers) {
    // Only NaN differs from itself; older runtimes have no IsNaN for doubles.
    const std::string known = graph_.node("Equal", "known", {numbers, numbers});
    const std::string filled =
        graph_.node("Where", "filled", {known, numbers, graph_.list("medians", middles_)});
    if (!straight_.places.empty()) {
      keep(scaled("straight", filled, straight_), straight_.places);
    }
    if (!bent_.places.empty()) {
      const std::string z = clipped(scaled("bent", filled, bent_), -1e9, 1e9);
      const std::string third = with("Div", "bent.third", z, 3);
      const std::string square = graph_.node("Mul", "bent.square", {third, third});
      const std::string root =
          graph_.node("Sqrt", "bent.root", {with("Add", "bent.sum", square, 1)});
      keep(graph_.node("Div", "bent", {z, root}), bent_.places);
    }
    if (!gaps_.places.empty()) {
      keep(graph_.node("Not", "gaps", {picked("gaps.known", known, gaps_.sources)}), gaps_.places);
    }
    if (!bins_.places.empty()) {
      keep(with("Sub", "bins", clipped(scaled("bins", filled, bins_), 0, 1), 0.5), bins_.places);
    }
    if (!turns_.places.empty()) {
      // The encoder's wave is 1 - 4 |p - round(p)|, which needs no Floor of doubles.
      const std::string p = scaled("turns", filled, turns_);
      const std::string rest =
          graph_.node("Sub", "turns.rest", {p, graph_.node("Round", "turns.whole", {p})});
      const std::string distance = graph_.node("Abs", "turns.distance", {rest});
      keep(with("Add", "turns", with("Mul", "turns.fall", distance, -4), 1), turns_.places);
    }
  }

  void add_category(const table::EncodedColumn& column,
                    const std::string& words,
                    std::size_t place) {
    const std::vector<std::string>& values = std::get<table::CategoryInput>(column.input).values;
    std::vector<std::size_t> places(column.features());
    std::iota(places.begin(), places.end(), place);
    if (places.empty()) {
      return;
    }
    if (values.empty()) {
      keep(graph_.look_up(words, {""}, {1}, 1), places);  // All words are others.
    } else if (places.size() < values.size()) {
      keep(graph_.look_up(words, values, {-1, 1}, 0), places);
    } else {
      std::vector<float> codes(places.size());
      std::iota(codes.begin(), codes.end(), 0.0F);
      const std::string all =
          graph_.tensor(words + ".codes", {std::ssize(codes)}, ml::bytes_from<float>(codes));
      codes.resize(values.size());
      const std::string code =
          graph_.look_up(words, values, codes, static_cast<float>(values.size()));
      keep(graph_.node("Equal", words + ".one_hot", {code, all}), places);
    }
  }

  std::string joined() {
    const std::string all = graph_.node("Concat", "encoded", parts_, {{"axis", 1}});
    return std::is_sorted(order_.begin(), order_.end()) ? all : picked("ordered", all, order_);
  }

 private:
  std::string picked(const std::string& name,
                     const std::string& matrix,
                     const std::vector<std::int64_t>& columns) {
    return graph_.node(
        "Gather", name, {matrix, graph_.list(name + ".columns", columns)}, {{"axis", 1}});
  }

  std::string scaled(const std::string& name,
                     const std::string& numbers,
                     const FeatureGroup& group) {
    const std::string x = picked(name + ".numbers", numbers, group.sources);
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

  void keep(const std::string& part, const std::vector<std::size_t>& places) {
    parts_.push_back(graph_.node("Cast", part + ".float", {part}, {{"to", TensorProto::FLOAT}}));
    for (const std::size_t place : places) {
      order_[place] = kept_++;
    }
  }

  OnnxGraph& graph_;
  std::vector<double> middles_;
  FeatureGroup straight_, bent_, gaps_, bins_, turns_;
  std::vector<std::string> parts_;
  std::vector<std::int64_t> order_;  ///< Where each feature is among the columns of the parts.
  std::int64_t kept_ = 0;
};

std::string as_doubles(OnnxGraph& graph, const std::string& numbers) {
  return graph.node("Cast", numbers + ".double", {numbers}, {{"to", TensorProto::DOUBLE}});
}

bool is_amount(const table::EncodedColumn& column) {
  const auto* const number = std::get_if<table::NumberInput>(&column.input);
  return number != nullptr && number->date_format.empty();
}

}  // namespace

std::vector<GraphInput> graph_inputs(const table::Encoder& encoder) {
  const std::vector<table::EncodedColumn>& columns = encoder.columns();
  if (std::all_of(columns.begin(), columns.end(), is_amount)) {
    const bool is_double = std::any_of(columns.begin(), columns.end(), [](const auto& one) {
      return element_of(one) == Element::kDouble;
    });
    return {{kFeatures, is_double ? Element::kDouble : Element::kFloat, columns.size()}};
  }
  std::vector<GraphInput> inputs;
  inputs.reserve(columns.size());
  for (const table::EncodedColumn& column : columns) {
    inputs.push_back({input_name(column.name, columns), element_of(column)});
  }
  return inputs;
}

std::string add_encoder(OnnxGraph& graph, const table::Encoder& encoder) {
  const std::vector<table::EncodedColumn>& columns = encoder.columns();
  const bool is_matrix = std::all_of(columns.begin(), columns.end(), is_amount);
  std::vector<std::string> inputs;
  std::vector<std::string> numbers;
  for (const GraphInput& input : graph_inputs(encoder)) {
    inputs.push_back(graph.input(input.name, type_of(input.element), input.columns));
  }
  if (is_matrix) {
    numbers.push_back(as_doubles(graph, inputs.front()));
  }
  FeatureNodes features(graph, encoder.features());
  std::size_t place = 0;
  for (std::size_t n = 0; n < columns.size(); ++n) {
    if (const auto* const number = std::get_if<table::NumberInput>(&columns[n].input)) {
      features.plan_number(*number, place);
      if (!is_matrix) {
        numbers.push_back(as_doubles(graph, inputs[n]));
      }
    } else {
      features.add_category(columns[n], inputs[n], place);
    }
    place += columns[n].features();
  }
  if (!numbers.empty()) {
    features.add_numbers(graph.node("Concat", "numbers", numbers, {{"axis", 1}}));
  }
  return features.joined();
}

}  // namespace gradmill::exchange
