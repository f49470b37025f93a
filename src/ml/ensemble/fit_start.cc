#include "ml/ensemble/fit_start.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "ml/inputs/input_relevance.h"
#include "ml/parameter_bytes.h"
#include "ml/training/initial_parameters.h"

namespace gradmill::ml {
namespace {

/// Returns the indices of the features that are not piecewise-linear bins. A bin is recognised by
/// its range of exactly [-0.5, 0.5].
template <class T>
std::vector<std::uint32_t> non_bin_features(const SampleRows<T>& samples) {
  std::vector<T> least(samples.features());
  std::vector<T> largest(samples.features());
  for (std::size_t row = 0; row < samples.rows(); ++row) {
    for (std::size_t k = 0; k < least.size(); ++k) {
      least[k] = std::min(least[k], samples.row(row)[k]);
      largest[k] = std::max(largest[k], samples.row(row)[k]);
    }
  }
  std::vector<std::uint32_t> features = {0};  // Bins follow their numeric column, so 0 is no bin.
  for (std::uint32_t k = 1; k < least.size(); ++k) {
    if (least[k] != T(-0.5) || largest[k] != T(0.5)) {
      features.push_back(k);
    }
  }
  return features;
}

std::vector<std::uint32_t> non_bin_features(const InputLayout& layout) {
  std::vector<std::uint32_t> features;
  auto first = static_cast<std::uint32_t>(layout.offsets().front().input);
  for (const InputField& field : layout.fields) {
    const std::uint32_t inputs = layout.inputs_of(field);
    for (std::uint32_t k = 0; k < (field.encoding == InputEncoding::kNumber ? 1 : inputs); ++k) {
      features.push_back(first + k);
    }
    first += inputs;
  }
  while (first < layout.dense_inputs()) {
    features.push_back(first++);
  }
  return features;
}

/// Multiplies the first layer's weights by the inputs' relevance and TrainingConfig::smooth_start.
/// The latter applies to the `plain` inputs, which are not bins.
template <class T>
void scale_first_layer(const TrainingConfig& rule,
                       std::span<const float> relevance,
                       const std::vector<std::uint32_t>& plain,
                       std::vector<T>& parameters) {
  const LayerView layer = layer_views(rule.topology).front();
  std::vector<T> factors(relevance.begin(), relevance.end());
  factors.resize(layer.in, 1);
  if (rule.smooth_start > 0) {
    const double share = static_cast<double>(plain.size()) / static_cast<double>(layer.in);
    for (const std::uint32_t feature : plain) {
      factors[feature] *= static_cast<T>(std::max(1.0, rule.smooth_start / std::sqrt(share)));
    }
  }
  for (std::size_t out = 0; out < layer.out; ++out) {
    for (std::size_t in = 0; in < layer.in; ++in) {
      parameters[layer.weight + out * layer.in + in] *= factors[in];
    }
  }
}

/// Zeroes the embeddings that training will not touch, so that their ids act as unknown ones.
template <class T>
void clear_unseen_embeddings(const TrainingConfig& rule,
                             const SampleRows<T>& samples,
                             std::span<const std::uint32_t> rows,
                             T* embeddings) {
  const std::size_t units = rule.topology.units[1];
  const std::vector<FieldOffsets> offsets = rule.inputs.offsets();
  for (std::size_t n = 0; n < rule.inputs.fields.size(); ++n) {
    const InputField& field = rule.inputs.fields[n];
    if (!field.has_embeddings()) {
      continue;
    }
    std::vector<std::uint8_t> is_seen(std::size_t{field.vocabulary} + 1);
    for (const std::uint32_t row : rows) {
      const float* const values = samples.compact_values() + row * samples.features();
      for (std::size_t at = offsets[n].value; at < offsets[n + 1].value; at += 2) {
        is_seen[field.id_of(values[at])] = 1;
      }
    }
    for (std::size_t id = 1; id < is_seen.size(); ++id) {
      if (is_seen[id] == 0) {
        std::fill_n(embeddings + (offsets[n].embedding + id - 1) * units, units, T(0));
      }
    }
  }
}

}  // namespace

template <class T>
FitStart<T> prepare_fit(const TrainingConfig& rule,
                        const SampleRows<T>& samples,
                        std::span<const std::uint32_t> rows) {
  FitStart<T> start = {initial_parameters<T>(rule)};
  if (uses_relevance(rule)) {
    start.relevance = input_relevance(
        rule.inputs, LabelVariance(samples, rows, rule.topology.outputs()), rule.relevance_power);
  }
  scale_first_layer(rule,
                    start.relevance,
                    rule.inputs.empty() ? non_bin_features(samples) : non_bin_features(rule.inputs),
                    start.parameters);
  clear_unseen_embeddings(
      rule, samples, rows, start.parameters.data() + member_spec(rule).dense_size());
  return start;
}

template <class T>
std::vector<T> seeded_parameters(const TrainingConfig& rule, std::span<const float> relevance) {
  std::vector<T> parameters = initial_parameters<T>(rule);
  scale_first_layer(rule, relevance, non_bin_features(rule.inputs), parameters);
  return parameters;
}

template std::vector<float> seeded_parameters(const TrainingConfig&, std::span<const float>);
template std::vector<double> seeded_parameters(const TrainingConfig&, std::span<const float>);
template FitStart<float> prepare_fit(const TrainingConfig&,
                                     const SampleRows<float>&,
                                     std::span<const std::uint32_t>);
template FitStart<double> prepare_fit(const TrainingConfig&,
                                      const SampleRows<double>&,
                                      std::span<const std::uint32_t>);

}  // namespace gradmill::ml
