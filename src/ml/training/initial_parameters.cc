#include "ml/training/initial_parameters.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <random>

#include "ml/kernel/kernel_table.h"
#include "ml/numerics/exact_math.h"
#include "ml/parameter_bytes.h"

namespace gradmill::ml {
namespace {

/// Returns a uniform double in [0, 1) with 53 random bits, as NumPy's RandomState does.
double uniform(std::mt19937& generator) {
  const auto high = static_cast<std::uint32_t>(generator() >> 5U);
  const auto low = static_cast<std::uint32_t>(generator() >> 6U);
  return (high * 67108864.0 + low) / 9007199254740992.0;
}

/// Returns the bound b of layer n's initial weights, which are uniform in [-b, b).
double bound_of(const TrainingConfig& rule, std::size_t n) {
  if (rule.optimizer == Optimizer::kGd) {
    return 0.01;
  }
  const double in = rule.topology.units[n];
  const double out = rule.topology.units[n + 1];
  const bool before_relu = rule.activation == Activation::kRelu && n + 1 < rule.topology.layers();
  const bool is_scaled = n + 1 == rule.topology.layers() && rule.output_init_scale > 0;
  return (is_scaled ? rule.output_init_scale : 1) * std::sqrt(6 / (before_relu ? in : in + out));
}

/// Spaces the frequencies geometrically, so that a number has both trends and details from the
/// start, whatever its scale. Each is drawn from its own interval.
template <class T>
void draw_periodic_embeddings(const TrainingConfig& rule, std::mt19937& generator, T* to) {
  const std::size_t waves = rule.inputs.periodic_fields() * kFrequencies;
  const double lowest = std::max(0.03, rule.frequency_max / 100);
  const double range = waves > 0 ? exact_log(rule.frequency_max / lowest) : 0;
  for (std::size_t n = 0; n < waves; ++n) {
    const double rank = (static_cast<double>(n % kFrequencies) + uniform(generator)) / kFrequencies;
    to[n] = static_cast<T>(lowest * exact_exp(rank * range));
    to[waves + n] = static_cast<T>(uniform(generator));
  }
  constexpr double kWeightBound = 0.1;
  std::generate(to + 2 * waves, to + rule.inputs.periodic_size(), [&] {
    return static_cast<T>((2 * uniform(generator) - 1) * kWeightBound);
  });
}

}  // namespace

template <class T>
std::vector<T> initial_parameters(const TrainingConfig& rule) {
  std::mt19937 generator(static_cast<std::uint32_t>(rule.seed));
  const MemberSpec spec = member_spec(rule);
  std::vector<T> parameters(spec.parameter_size());
  const std::vector<LayerView> layers = layer_views(rule.topology);
  const bool has_biases = rule.optimizer == Optimizer::kGd;
  for (std::size_t n = layers.size(); n-- > 0;) {
    const LayerView& layer = layers[n];
    const double bound = bound_of(rule, n);
    const auto draw = [&] { return static_cast<T>(uniform(generator) * (2 * bound) - bound); };
    for (std::size_t out = 0; out < layer.out; ++out) {
      parameters[layer.bias + out] = has_biases ? draw() : T(0);
    }
    for (std::size_t in = 0; in < layer.in; ++in) {
      for (std::size_t out = 0; out < layer.out; ++out) {
        parameters[layer.weight + out * layer.in + in] = draw();
      }
    }
  }
  draw_periodic_embeddings(rule, generator, parameters.data() + parameter_count(rule.topology));
  // Zeros would leave a network whose only input is text without a gradient.
  constexpr double kEmbeddingBound = 0.02;
  std::generate_n(parameters.data() + spec.dense_size(), spec.embedding_size(), [&] {
    return static_cast<T>((2 * uniform(generator) - 1) * kEmbeddingBound);
  });
  return parameters;
}

template std::vector<float> initial_parameters(const TrainingConfig&);
template std::vector<double> initial_parameters(const TrainingConfig&);

std::string initial_parameter_bytes(const TrainingConfig& rule) {
  std::string bytes;
  for (std::uint32_t member = 0; member < network_count(rule); ++member) {
    const TrainingConfig own = member_rule(rule, member);
    bytes += rule.precision == Precision::kDouble
                 ? bytes_from<double>(initial_parameters<double>(own))
                 : bytes_from<float>(initial_parameters<float>(own));
  }
  return bytes;
}

}  // namespace gradmill::ml
