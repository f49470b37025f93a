#include "model/onnx/onnx_member.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "base/error.h"
#include "ml/parameter_bytes.h"

namespace gradmill::exchange {
namespace {

/// Returns a slice of a standardization, which lists features first and regression targets last.
ml::Standardization part_of(const ml::Standardization& all, std::size_t first, std::size_t count) {
  const auto part = [&](const std::vector<double>& numbers) {
    const auto begin = numbers.begin() + static_cast<std::ptrdiff_t>(first);
    return std::vector<double>(begin, begin + static_cast<std::ptrdiff_t>(count));
  };
  return {part(all.mean), part(all.deviation)};
}

std::string deviations_as_floats(const std::vector<double>& deviations) {
  for (const double deviation : deviations) {
    // Smaller values become subnormal or zero as floats.
    if (deviation < std::numeric_limits<float>::min()) {
      throw invalid_input("a standard deviation of the model is too small for ONNX in float");
    }
  }
  return as_floats(deviations, "a standard deviation");
}

std::string add_log1p_link(OnnxGraph& graph,
                           const ml::Standardization& targets,
                           const std::string& z,
                           const std::string& output) {
  std::vector<double> scales;
  std::vector<double> factors;
  for (std::size_t k = 0; k < targets.mean.size(); ++k) {
    scales.push_back(ml::log1p_scale(targets.mean[k], targets.deviation[k]));
    factors.push_back(1 + targets.mean[k]);
  }
  // In float, subtracting 1 would cancel the digits of small predictions.
  std::string last = graph.node("Cast", z + ".double", {z}, {{"to", onnx::TensorProto::DOUBLE}});
  last = graph.node("Mul", z + ".scaled", {last, graph.list(z + ".scale", scales)});
  last = graph.node("Exp", z + ".exp", {last});
  last = graph.node("Mul", z + ".plus_one", {last, graph.list(z + ".factor", factors)});
  last = graph.node("Sub", z + ".exact", {last, graph.scalar(z + ".one", 1)});
  return graph.node("Cast", output, {last}, {{"to", onnx::TensorProto::FLOAT}});
}

/// Converts the raw output `z` to the targets' original units.
std::string add_link(OnnxGraph& graph,
                     const ml::Problem& problem,
                     ml::Link link,
                     const std::string& z,
                     const std::string& output) {
  if (link == ml::Link::kLogit) {
    return graph.node("Sigmoid", output, {z});
  }
  const std::uint32_t count = problem.outputs;
  const ml::Standardization targets =
      problem.standardization.empty()
          ? ml::Standardization{std::vector<double>(count, 0), std::vector<double>(count, 1)}
          : part_of(problem.standardization, problem.row_width, count);
  if (link == ml::Link::kLog1p) {
    return add_log1p_link(graph, targets, z, output);
  }
  const std::string means = graph.tensor(z + ".mean", {count}, as_floats(targets.mean, "a mean"));
  if (ml::is_exponential(link)) {
    return graph.node("Mul", output, {graph.node("Exp", z + ".exp", {z}), means});
  }
  const std::string deviations =
      graph.tensor(z + ".std", {count}, deviations_as_floats(targets.deviation));
  return graph.node("Add", output, {graph.node("Mul", z + ".scaled", {z, deviations}), means});
}

}  // namespace

std::string as_floats(const std::vector<double>& values, const std::string& what) {
  std::vector<float> floats;
  floats.reserve(values.size());
  for (const double value : values) {
    floats.push_back(static_cast<float>(value));
    if (!std::isfinite(floats.back())) {
      throw invalid_input(what + " of the model is too large for ONNX in float");
    }
  }
  return ml::bytes_from<float>(floats);
}

std::string add_standardization(OnnxGraph& graph,
                                const ml::Problem& problem,
                                const std::string& input) {
  const auto [mean, deviation] = part_of(problem.standardization, 0, problem.row_width);
  const auto features = static_cast<std::int64_t>(mean.size());
  const std::string means = graph.tensor("mean", {features}, as_floats(mean, "a mean"));
  const std::string deviations = graph.tensor("std", {features}, deviations_as_floats(deviation));
  std::string centered = graph.node("Sub", "centered", {input, means});
  // Rounding a large mean to float can cause an error comparable to the standard deviation, so the
  // rounding residual is subtracted in a second step.
  std::vector<double> rest(mean.size());
  std::transform(mean.begin(), mean.end(), rest.begin(), [](double value) {
    return value - static_cast<double>(static_cast<float>(value));
  });
  if (std::any_of(rest.begin(), rest.end(), [](double value) { return value != 0; })) {
    const std::string rests = graph.tensor("mean_rest", {features}, as_floats(rest, "a mean"));
    centered = graph.node("Sub", "centered_exactly", {centered, rests});
  }
  return graph.node("Div", "standardized", {centered, deviations});
}

std::string add_output_transform(OnnxGraph& graph,
                                 const ml::Problem& problem,
                                 const ml::OutputTransform& transform,
                                 const std::string& z,
                                 const std::string& output) {
  if (transform == ml::OutputTransform{.link = transform.link}) {
    return add_link(graph, problem, transform.link, z, output);
  }
  const auto bound = [](double limit) {
    constexpr double kFloatMax = std::numeric_limits<float>::max();
    return static_cast<float>(std::clamp(limit, -kFloatMax, kFloatMax));
  };
  const std::string value = add_link(graph, problem, transform.link, z, z + ".value");
  return graph.node("Identity",
                    output,
                    {graph.clip_floats(value, bound(transform.lowest), bound(transform.highest))});
}

}  // namespace gradmill::exchange
