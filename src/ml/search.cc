#include "ml/search.h"

#include <algorithm>
#include <numeric>

#include "ml/split_mix.h"

namespace gradmill::ml {
namespace {

/// Returns the indices of `scores`, sorted from best (lowest) to worst.
std::vector<std::uint32_t> ranked(std::span<const double> scores) {
  std::vector<std::uint32_t> places(scores.size());
  std::iota(places.begin(), places.end(), 0U);
  std::stable_sort(places.begin(), places.end(), [&](std::uint32_t a, std::uint32_t b) {
    return scores[a] < scores[b];
  });
  return places;
}

/// Returns a topology with at most `layers` hidden layers, each 1 / `parts` as wide as the
/// narrowest hidden layer of `whole`. It keeps one hidden layer if `whole` is too narrow to embed a
/// linear model, which takes two ReLU units per output.
Topology narrowed(const Topology& whole, std::size_t layers, std::uint32_t parts) {
  const std::uint32_t narrowest = *std::min_element(whole.units.begin() + 1, whole.units.end() - 1);
  const std::size_t fewest = 2 * whole.outputs() <= narrowest ? 0 : 1;
  Topology part = {{whole.features(), whole.outputs()}};
  part.units.insert(part.units.begin() + 1,
                    std::clamp(layers, fewest, whole.layers() - 1),
                    std::max(1U, narrowest / parts));
  return part;
}

/// Samples a candidate's hyperparameters. The effect of weight decay is proportional to the
/// learning rate; these choices assume a rate of about 0.004.
void draw_variant(std::uint32_t number, Candidate& candidate) {
  SplitMix64 random(SplitMix64(number).next());
  const auto one_of = [&](std::initializer_list<double> all) {
    return all.begin()[random.below(static_cast<std::uint32_t>(all.size()))];
  };
  TrainingRule& rule = candidate.rule;
  candidate.uses_bins = random.below(3) > 0;
  if (const std::uint32_t shape = random.below(5); shape < 3) {
    rule.topology =
        shape == 0 ? narrowed(rule.topology, 1, 4) : narrowed(rule.topology, kLayersMax, 2);
  }
  rule.learning_rate *= one_of({0.2, 0.4, 0.7, 1, 1.5});
  rule.dropout = one_of({0, 0.1, 0.2, 0.35, 0.5});
  rule.weight_decay = one_of({0, 0, 0.1, 0.4});
  rule.label_smoothing *= one_of({0, 0.5, 1});
  rule.smooth_start = one_of({0, 0.7, 1.5});
}

}  // namespace

Candidate candidate_of(const TrainingRule& rule, std::uint32_t number) {
  Candidate candidate = {rule, number != 1};
  candidate.rule.members = 0;
  candidate.rule.search = 0;
  if (number == 2) {
    candidate.rule.topology = narrowed(rule.topology, 0, 1);
  } else if (number == 3) {
    candidate.rule.topology = narrowed(rule.topology, 1, 4);
    candidate.rule.dropout = 0.3;
    candidate.rule.weight_decay = 0.4;
  } else if (number > 3) {
    draw_variant(number, candidate);
  }
  return candidate;
}

std::uint32_t trial_count(const TrainingRule& rule) {
  return rule.search == 0 ? 0 : rule.search + std::max(kFinalists, rule.search / 4);
}

TrialBudget trial_budget(const TrainingRule& rule, std::size_t rows, std::uint32_t rung) {
  // A tiny sample of a large table would favour networks that underfit the full table.
  const std::uint32_t sample = std::max(1000U, static_cast<std::uint32_t>(rows / 4));
  return {sample * (rung + 1), std::max(1U, rule.epochs / (rung == 0 ? 5 : 2))};
}

std::vector<std::uint32_t> second_rung(const TrainingRule& rule, std::span<const double> scores) {
  std::vector<std::uint32_t> best = ranked(scores.first(rule.search));
  std::erase(best, 0);
  best.insert(best.begin(), 0);
  best.resize(trial_count(rule) - rule.search);
  std::sort(best.begin(), best.end());
  return best;
}

std::vector<std::uint32_t> finalists(const TrainingRule& rule, std::span<const double> scores) {
  const std::vector<std::uint32_t> tried = second_rung(rule, scores);
  constexpr double kClearlyLower = 0.95;
  std::vector<std::uint32_t> chosen = {0};
  for (const std::uint32_t place : ranked(scores.subspan(rule.search, tried.size()))) {
    const bool is_better = scores[tried[place]] < scores[0] &&
                           scores[rule.search + place] < kClearlyLower * scores[rule.search];
    if (is_better && chosen.size() < kFinalists) {
      chosen.push_back(tried[place]);
    }
  }
  chosen.resize(kFinalists, 0);
  return chosen;
}

template <class T>
std::vector<T> embed_network(std::span<const T> parameters,
                             const Topology& part,
                             std::span<const std::uint32_t> features,
                             const Topology& whole) {
  const std::vector<LayerView> from = layer_views(part);
  const std::vector<LayerView> to = layer_views(whole);
  std::vector<T> all(parameter_count(whole));
  const auto copy = [&](std::size_t n, const LayerView& layer, std::size_t first, T sign) {
    for (std::size_t out = 0; out < from[n].out; ++out) {
      all[layer.bias + first + out] = sign * parameters[from[n].bias + out];
      for (std::size_t in = 0; in < from[n].in; ++in) {
        all[layer.weight + (first + out) * layer.in + (n == 0 ? features[in] : in)] =
            sign * parameters[from[n].weight + out * from[n].in + in];
      }
    }
  };
  const auto pass_on = [&](const LayerView& layer, std::size_t units, std::size_t first, T sign) {
    for (std::size_t k = 0; k < units; ++k) {
      all[layer.weight + k * layer.in + first + k] = sign;
    }
  };
  const bool is_linear = from.size() == 1;
  for (std::size_t n = 0; n + 1 < to.size(); ++n) {
    n == 0 || n + 1 < from.size()
        ? copy(n, to[n], 0, 1)
        : pass_on(to[n], is_linear ? 2 * part.outputs() : from.back().in, 0, 1);
  }
  if (is_linear) {  // z = relu(z) - relu(-z)
    copy(0, to.front(), part.outputs(), -1);
    pass_on(to.back(), part.outputs(), 0, 1);
    pass_on(to.back(), part.outputs(), part.outputs(), -1);
  } else {
    copy(from.size() - 1, to.back(), 0, 1);
  }
  return all;
}

template std::vector<float> embed_network(std::span<const float>,
                                          const Topology&,
                                          std::span<const std::uint32_t>,
                                          const Topology&);
template std::vector<double> embed_network(std::span<const double>,
                                           const Topology&,
                                           std::span<const std::uint32_t>,
                                           const Topology&);

}  // namespace gradmill::ml
