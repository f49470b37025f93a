#include "ml/inference/latency.h"

namespace gradmill::ml {
namespace {

// The coefficients below are a non-negative least-squares fit of relative errors to the output of
// bench/workflow/row_latency, for 40 models of 2 to 110 microseconds on one core of an AMD Zen 3.
// Measured times were 0.68 to 1.55 times the estimate, and 1.96 times for one model of text and
// dates. Parsing those, and the network that scales prediction intervals, are not counted.
constexpr double kNanosecond = 1e-9;

}  // namespace

double base_latency(const Problem& problem) {
  return (200 + 18.0 * problem.row_width) * kNanosecond;
}

double network_latency(const MemberSpec& network) {
  const InputLayout& inputs = network.inputs;
  double lookups = 0;
  for (const InputField& field : inputs.fields) {
    lookups += field.has_embeddings() ? (field.width + 1) / 2 : 0;
  }
  const double multiply_adds =
      static_cast<double>(parameter_count(network.topology)) + lookups * network.topology.units[1];
  return (750 + 0.045 * multiply_adds + 70.0 * inputs.periodic_fields()) * kNanosecond;
}

double forest_latency(const InputLayout& inputs, double levels) {
  return (150 + 10.0 * inputs.dense_inputs() + 2.2 * levels) * kNanosecond;
}

double model_latency(const Problem& problem, std::span<const WeightedMember> members) {
  double seconds = base_latency(problem);
  for (const WeightedMember& weighted : members) {
    seconds += weighted.member->latency();
  }
  return seconds;
}

}  // namespace gradmill::ml
