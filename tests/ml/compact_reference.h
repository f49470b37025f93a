// A network on compact rows in plain loops, sharing no arithmetic with the library, and its data.
#pragma once

#include <algorithm>
#include <cmath>
#include <numbers>
#include <utility>
#include <vector>

#include "ml/random_shard.h"
#include "ml/training_config.h"

namespace gradmill::ml {

/// Returns a rule with every encoding. Its widths cross panels and end within a SIMD vector.
inline TrainingConfig compact_rule(std::uint32_t bins = 35) {
  using enum InputEncoding;
  std::vector<float> edges;
  for (std::uint32_t k = 0; k <= bins; ++k) {
    edges.push_back(3 * static_cast<float>(k * k) / static_cast<float>(bins * bins) - 1.5F);
  }
  TrainingConfig rule = {.precision = Precision::kDouble,
                         .optimizer = Optimizer::kAdam,
                         .learning_rate = 0.01,
                         .epochs = 4,
                         .batch_size = 2000,
                         .weight_decay = 0.1,
                         .embedding_rate = 0.1,
                         .input_scale_rate = 0.06,
                         .input_l1 = 0.1};
  rule.inputs = {{{kNumber, 1, 0, edges},
                  {kCode, 1, 6},
                  {kOneHot, 1, 4},
                  {kIgnored, 2},
                  {kEmbedding, 1, 9},
                  {kDense, 2},
                  {kNumber},
                  {kStatistics, 1, 5},
                  {kBag, 6, 12},
                  {kNumber, 1, 0, edges}},
                 3,
                 4};
  rule.topology.units = {rule.inputs.dense_inputs(), 70, 3};
  return rule;
}

/// Like compact_rule(), with `numbers` periodic embeddings as well.
inline TrainingConfig periodic_rule(std::uint32_t numbers, std::uint32_t width) {
  TrainingConfig rule = compact_rule();
  rule.inputs.fields.insert(rule.inputs.fields.begin() + 2, numbers, {InputEncoding::kPeriodic});
  rule.inputs.periodic_width = width;
  rule.topology.units.front() = rule.inputs.dense_inputs();
  return rule;
}

/// Returns random rows for `rule`. Some ids are unknown, and targets are in [0, 1).
inline Shard compact_shard(std::uint32_t rows, const TrainingConfig& rule) {
  Shard shard = random_shard(rows, row_width(rule), rule.topology.outputs(), 1);
  Draw draw(2);
  float* value = std::get<std::vector<float>>(shard.values).data();
  for (std::uint32_t row = 0; row < rows; ++row) {
    for (const InputField& field : rule.inputs.fields) {
      for (std::uint32_t k = 0; k < field.width; ++k, ++value) {
        const bool is_id = field.vocabulary > 0 && k % 2 == 0;
        *value = is_id ? static_cast<float>(draw.below(field.vocabulary + 2)) : 2 * *value;
      }
    }
  }
  if (!has_classes(rule.objective)) {
    shard.target_count = std::exchange(shard.classes, 0);
    shard.labels.clear();
    shard.targets.resize(std::size_t{rows} * shard.target_count);
    std::generate(shard.targets.begin(), shard.targets.end(), [&] { return draw.between(0, 1); });
  }
  return shard;
}

/// Has one hidden layer, ReLU or tanh, and takes full-batch Adam steps at a constant rate.
class CompactReference {
 public:
  CompactReference(TrainingConfig rule, std::vector<double> parameters)
      : rule_(std::move(rule)), p_(std::move(parameters)) {}

  [[nodiscard]] const std::vector<double>& parameters() const { return p_; }

  std::vector<double> outputs(const Shard& shard, std::size_t row) {
    expand(&std::get<std::vector<float>>(shard.values)[row * shard.features]);
    std::vector<double> z(p_.data() + last_.bias, p_.data() + frequencies_);
    for (std::size_t h = 0; h < first_.out; ++h) {
      double sum = p_[first_.bias + h];
      for (std::size_t i = 0; i < first_.in; ++i) {
        sum += p_[h * first_.in + i] * x_[i];
      }
      for (const auto& [at, weight] : tokens_) {
        sum += weight * p_[at + h];
      }
      hidden_[h] = rule_.activation == Activation::kRelu ? std::max(0.0, sum) : std::tanh(sum);
      for (std::size_t k = 0; k < z.size(); ++k) {
        z[k] += p_[last_.weight + k * last_.in + h] * hidden_[h];
      }
    }
    return z;
  }

  void step(const Shard& shard) {
    ++steps_;
    std::vector<double> g(p_.size());
    for (std::size_t row = 0; row < shard.rows; ++row) {
      add_negative_gradient(residuals(shard, row), g);
    }
    const double rate = rule_.learning_rate;
    const double keep = 1 - rate * rule_.weight_decay;
    for (std::size_t i = 0; i < first_.in; ++i) {
      const double s = scales_[i];
      double of_scale = 0;
      for (std::size_t k = i; k < first_.bias; k += first_.in) {
        of_scale += p_[k] / s * g[k] / shard.rows;
        const double w = p_[k] * keep * ratios_[i] + rate * s * adam(k, g[k] / shard.rows);
        const double corrected =
            rate * std::sqrt(1 - std::pow(0.999, steps_)) / (1 - std::pow(0.9, steps_));
        p_[k] = std::copysign(std::max(0.0, std::abs(w) - rule_.input_l1 * s * corrected), w);
      }
      scales_[i] += rule_.input_scale_rate * (adam(embeddings_ + i, of_scale) - 0.15 * s);
      ratios_[i] = scales_[i] / s;
    }
    for (std::size_t k = first_.bias; k < embeddings_; ++k) {
      const bool is_weight = k >= last_.weight && k < last_.bias;
      const bool is_periodic = k >= periodic_weights_;
      p_[k] = p_[k] * (is_weight || is_periodic ? keep : 1) +
              (is_periodic ? 0.3 : 1) * rate * adam(k, g[k] / shard.rows);
    }
    for (std::size_t row = 0; row < accumulators_.size(); ++row) {
      const std::size_t at = embeddings_ + row * first_.out;
      for (std::size_t k = at; k < at + first_.out; ++k) {
        accumulators_[row] += g[k] * g[k] / first_.out;
      }
      for (std::size_t k = at; k < at + first_.out; ++k) {
        p_[k] += rule_.embedding_rate * g[k] / std::sqrt(accumulators_[row] + 1e-12);
      }
    }
  }

 private:
  void expand(const float* values) {
    using enum InputEncoding;
    x_.assign(waves_ / 16 * rule_.inputs.periodic_width, 0);
    numbers_.clear();
    tokens_.clear();
    std::size_t embedding = embeddings_;
    const double* table = p_.data() + embeddings_ + accumulators_.size() * first_.out;
    for (const InputField& field : rule_.inputs.fields) {
      const double z = *values;
      const auto id = [&](double v) {
        return v > field.vocabulary ? 0 : static_cast<std::size_t>(v);
      };
      if (field.encoding == kDense) {
        x_.insert(x_.end(), values, values + field.width);
      } else if (field.encoding == kNumber) {
        x_.push_back(z / std::hypot(1, z / rule_.inputs.clip));
        for (std::size_t k = 1; k < field.edges.size(); ++k) {
          const double low = field.edges[k - 1];
          x_.push_back(std::clamp((z - low) / (field.edges[k] - low), 0.0, 1.0) - 0.5);
        }
      } else if (field.encoding == kPeriodic) {
        numbers_.push_back(x_.emplace_back(z / std::hypot(1, z / rule_.inputs.clip)));
      } else if (field.encoding == kOneHot) {
        for (std::size_t k = 1; k <= field.vocabulary; ++k) {
          x_.push_back(id(z) == k ? 1 : 0);
        }
      } else if (field.encoding == kStatistics || field.encoding == kCode) {
        const std::size_t width = rule_.inputs.statistics;
        x_.insert(x_.end(), table + id(z) * width, table + (id(z) + 1) * width);
        table += (field.vocabulary + 1) * width;
      } else if (field.encoding != kIgnored) {
        for (std::size_t k = 0; k < field.width; k += 2) {
          if (id(values[k]) > 0) {
            tokens_.emplace_back(embedding + (id(values[k]) - 1) * first_.out,
                                 field.encoding == kBag ? values[k + 1] : 1);
          }
        }
        embedding += std::size_t{field.vocabulary} * first_.out;
      }
      values += field.width;
    }
    for_each_cosine([&](std::size_t input, std::size_t /*wave*/, std::size_t weight, double angle) {
      x_[input] += p_[weight] * std::cos(angle);
    });
  }

  /// Calls f(input, wave, position of the weight, angle) for each term of the periodic embeddings.
  void for_each_cosine(const auto& f) const {
    const std::size_t width = rule_.inputs.periodic_width;
    for (std::size_t input = 0; input < numbers_.size() * width; ++input) {
      for (std::size_t k = 0; k < 16; ++k) {
        const std::size_t wave = input / width * 16 + k;
        const double turns = p_[frequencies_ + wave] * numbers_[input / width] + p_[phases_ + wave];
        f(input, wave, periodic_weights_ + input * 16 + k, 2 * std::numbers::pi * turns);
      }
    }
  }

  std::vector<double> residuals(const Shard& shard, std::size_t row) {
    std::vector<double> z = outputs(shard, row);
    double sum = 0;
    for (const double value : z) {
      sum += std::exp(value);
    }
    for (std::size_t k = 0; k < z.size(); ++k) {
      if (has_classes(rule_.objective)) {
        z[k] = (shard.labels[row] == k ? 1 : 0) - std::exp(z[k]) / sum;
        continue;
      }
      const double y = shard.targets[row * z.size() + k];
      const double mean = rule_.standardization.mean[shard.features + k];
      const double deviation = rule_.standardization.deviation[shard.features + k];
      z[k] = rule_.output.link == Link::kLog     ? y / mean - std::exp(z[k])
             : rule_.output.link == Link::kLogit ? y - 1 / (1 + std::exp(-z[k]))
                                                 : (y - mean) / deviation - z[k];
    }
    return z;
  }

  void add_negative_gradient(const std::vector<double>& residual, std::vector<double>& g) const {
    for (std::size_t k = 0; k < residual.size(); ++k) {
      g[last_.bias + k] += residual[k];
    }
    std::vector<double> of_inputs(first_.in);
    for (std::size_t h = 0; h < first_.out; ++h) {
      double delta = 0;
      for (std::size_t k = 0; k < residual.size(); ++k) {
        g[last_.weight + k * last_.in + h] += residual[k] * hidden_[h];
        delta += residual[k] * p_[last_.weight + k * last_.in + h];
      }
      delta *= rule_.activation == Activation::kRelu ? (hidden_[h] > 0 ? 1 : 0)
                                                     : 1 - hidden_[h] * hidden_[h];
      g[first_.bias + h] += delta;
      for (std::size_t i = 0; i < first_.in; ++i) {
        g[h * first_.in + i] += delta * x_[i];
        of_inputs[i] += delta * p_[h * first_.in + i];
      }
      for (const auto& [at, weight] : tokens_) {
        g[at + h] += delta * weight;
      }
    }
    for_each_cosine([&](std::size_t input, std::size_t wave, std::size_t weight, double angle) {
      const double of_phase =
          -2 * std::numbers::pi * std::sin(angle) * p_[weight] * of_inputs[input];
      g[weight] += of_inputs[input] * std::cos(angle);
      g[phases_ + wave] += of_phase;
      g[frequencies_ + wave] += of_phase * numbers_[wave / 16];
    });
  }

  double adam(std::size_t k, double g) {
    auto& [m, v] = moments_[k];
    m = 0.9 * m + 0.1 * g;
    v = 0.999 * v + 0.001 * g * g;
    return m / (1 - std::pow(0.9, steps_)) / std::sqrt(v / (1 - std::pow(0.999, steps_)) + 1e-16);
  }

  TrainingConfig rule_;
  std::vector<double> p_;
  LayerView first_ = layer_views(rule_.topology).front();
  LayerView last_ = layer_views(rule_.topology).back();
  std::size_t waves_ = std::size_t{16} * rule_.inputs.periodic_fields();
  std::size_t frequencies_ = last_.bias + last_.out;
  std::size_t phases_ = frequencies_ + waves_;
  std::size_t periodic_weights_ = phases_ + waves_;
  std::size_t embeddings_ = periodic_weights_ + waves_ * rule_.inputs.periodic_width;
  std::vector<std::pair<double, double>> moments_{embeddings_ + first_.in};  // Layers, then scales.
  std::vector<double> accumulators_ = std::vector<double>(rule_.inputs.embedding_rows());
  std::vector<double> scales_ = std::vector<double>(first_.in, 1);
  std::vector<double> ratios_ = scales_;
  std::vector<double> hidden_ = std::vector<double>(first_.out);
  std::vector<double> x_;
  std::vector<double> numbers_;  // Those of the periodic embeddings, clipped.
  std::vector<std::pair<std::size_t, double>> tokens_;
  int steps_ = 0;
};

}  // namespace gradmill::ml
