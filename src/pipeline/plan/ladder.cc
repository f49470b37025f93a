#include "pipeline/plan/ladder.h"

#include <algorithm>
#include <array>
#include <numbers>
#include <utility>

#include "ml/crosses/cross.h"
#include "ml/numerics/random_draws.h"
#include "pipeline/plan/candidates.h"

namespace gradmill::pipeline {
namespace {

using enum Statistics;

// The default networks and the head of each portfolio follow a greedy selection among 43 candidates
// on 29 public tables, which weighed a candidate's validation gain against its CPU time. The tail
// of each portfolio and the search space are chosen for variety.

/// Class labels are mostly noisy, so small networks that select their inputs do best.
std::vector<NetworkRecipe> default_classifiers(const DataShape& data) {
  return {
      {.hidden = {64, 64}, .steps = 700, .relevance_power = 1},
      {.hidden = {64, 64, 64},
       .steps = 1500,
       .input_l1 = 0.3,
       .input_scale_rate = 0.2,
       .relevance_power = 0.5,
       .label_smoothing = 0.1},
      // Only a network without shrinkage can grow.
      {.input_l1 = data.rows < kRowsToGrow ? 0.08 : 0, .frequency_max = 1, .statistics = kNone}};
}

/// Many classes need width, and gain from label smoothing. The temperature restores calibration.
std::vector<NetworkRecipe> default_classifiers_of_many_classes(const DataShape& data) {
  const NetworkRecipe periodic = {.hidden = {256, 256},
                                  .steps = 1400,
                                  .rate_factor = 2.5,
                                  .dropout = 0.1,
                                  .input_l1 = 0,
                                  .input_scale_rate = 0,
                                  .label_smoothing = 0.1};
  NetworkRecipe plain = periodic;
  plain.frequency_max = 0;
  return {periodic, default_classifiers(data).front(), plain};
}

/// Numeric targets reward longer training, less regularisation and higher frequencies.
std::vector<NetworkRecipe> default_regressors() {
  return {{.steps = 2000,
           .rate_factor = 1,
           .input_l1 = 0.02,
           .input_scale_rate = 0.02,
           .frequency_max = 6,
           .statistics = kOfCategories,
           .embeds_categories = true},
          {.hidden = {64, 64, 64},
           .steps = 2500,
           .rate_factor = 1.5,
           .dropout = 0,
           .input_l1 = 0.03,
           .relevance_power = 0.5,
           .frequency_max = 1.5,
           .statistics = kNone,
           .loss = NetworkRecipe::kSquaredError},
          {.rate_factor = 1,
           .dropout = 0.1,
           .input_l1 = 0,
           .input_scale_rate = 0,
           .frequency_max = 20,
           .periodic_width = 4,
           .statistics = kOfSingleColumns,
           .embeds_categories = true,
           .loss = NetworkRecipe::kOtherDeviance}};
}

/// Returns enough epochs for 1200 steps, but 12 to 240.
double standard_epochs(std::size_t rows) {
  const double rows_of_steps = 1200.0 * (rows < kRowsOfSmallTable ? 64 : 128);
  return std::clamp(rows_of_steps / static_cast<double>(rows), 12.0, 240.0);
}

/// Returns enough epochs for a hard problem: at least 48, falling to 10 for very large tables.
double generous_epochs(std::size_t rows) {
  const auto count = static_cast<double>(rows);
  const double rows_of_steps = rows < kRowsOfSmallTable ? 1200 * 64 : 2400 * 128;
  return std::clamp(rows_of_steps / count, std::clamp(1.5e6 / count, 10.0, 48.0), 240.0);
}

/// A network without shrinkage, with numbers in bins and embedded categories.
NetworkRecipe binned_network(const DataShape& data) {
  return {.epochs = standard_epochs(data.rows),
          .rate_factor = 1,
          .dropout = 0.15,
          .input_l1 = 0,
          .input_scale_rate = 0,
          .output_init_scale = ml::has_classes(data.objective) ? 0 : 0.1,
          .has_bins = true,
          .statistics = is_large(data) ? kOfCrosses : kNone,
          .embeds_categories = true};
}

/// A small binned network that shrinks useless inputs.
NetworkRecipe selective_network(const DataShape& data) {
  return {.hidden = {64, 64},
          .epochs = standard_epochs(data.rows) * 0.6,
          .rate_factor = 1,
          .input_l1 = 0.1,
          .input_scale_rate = 0.06,
          .relevance_power = has_many_columns(data) ? 1.0 : 0.0,
          .has_bins = true,
          .statistics = kOfCrosses,
          .embeds_categories = true,
          .reads_derived = true};
}

/// The selective network that is compared with a binned one.
NetworkRecipe selective_alternative(const DataShape& data) {
  NetworkRecipe network = selective_network(data);
  network.loss = NetworkRecipe::kOtherDeviance;
  if (ml::has_classes(data.objective)) {
    network.hidden = {128, 64};
    network.dropout = 0.15;
    network.embeds_categories = false;
  }
  return network;
}

/// With many rows, bins validate better than periodic embeddings.
std::vector<NetworkRecipe> default_networks_of_large_table(const DataShape& data) {
  NetworkRecipe binned = binned_network(data);
  binned.dropout = ml::has_classes(data.objective) ? binned.dropout : 0.05;
  const NetworkRecipe smooth = {.hidden = {128, 64},
                                .epochs = 24,
                                .rate_factor = 1,
                                .input_l1 = 0,
                                .input_scale_rate = 0.06,
                                .frequency_max = 0,
                                .statistics = kOfCrosses,
                                .embeds_categories = true,
                                .embeds_codes = true,
                                .loss = NetworkRecipe::kSquaredError};
  std::vector networks = {binned, selective_alternative(data), smooth};
  if (data.cross_inputs > data.single_inputs) {
    // Statistics are noisy, and distract a network from an interaction that it can learn exactly.
    networks.emplace_back(binned).statistics = kOfSingleColumns;
  }
  return networks;
}

const TreeRecipe kStumpLikeTrees = {.depth = 2, .bins = 255, .statistics = kOfSingleColumns};
const TreeRecipe kSlowTrees = {
    .rounds_factor = 3, .column_fraction = 0.3, .row_fraction = 0.6, .bins = 127};
const TreeRecipe kDeepTrees = {.depth = 12,
                               .rounds_factor = 0.5,
                               .row_fraction = 0.5,
                               .min_child_weight = 0.1,
                               .l2 = 0.1,
                               .bins = 31};

std::vector<CandidateRecipe> portfolio_of_classifiers() {
  using N = NetworkRecipe;
  return {N{.hidden = {256, 256},
            .steps = 3000,
            .dropout = 0.25,
            .input_l1 = 0.03,
            .label_smoothing = 0.1,
            .statistics = kOfCrosses,
            .embeds_categories = true},
          kShallowTrees,
          N{.relevance_power = 1},
          N{.hidden = {64, 64}, .input_l1 = 0.3},
          N{.hidden = {256, 256},
            .steps = 3000,
            .dropout = 0.1,
            .input_l1 = 0,
            .input_scale_rate = 0,
            .label_smoothing = 0.1,
            .frequency_max = 0,
            .statistics = kNone},
          N{.hidden = {64, 64}, .steps = 700, .relevance_power = 2, .frequency_max = 1.5},
          TreeRecipe{.depth = 3, .column_fraction = 0.15, .l2 = 5, .is_one_hot = true},
          N{.input_scale_rate = 0.15, .label_smoothing = 0.1},
          N{.hidden = {32, 32},
            .steps = 700,
            .rate_factor = 3,
            .input_scale_rate = 0.1,
            .relevance_power = 1},
          kStumpLikeTrees,
          N{.hidden = {256, 128, 128},
            .steps = 4000,
            .dropout = 0.1,
            .weight_decay = 0.2,
            .input_l1 = 0.1,
            .frequency_max = 10,
            .periodic_width = 6},
          TreeRecipe{.column_fraction = 0.1,
                     .min_child_weight = 3,
                     .l2 = 10,
                     .statistics = kOfCrosses,
                     .is_one_hot = true},
          N{.hidden = {256, 128}, .rate_factor = 3, .dropout = 0.3},
          kSlowTrees,
          N{.hidden = {256}, .input_l1 = 0.2},
          kDeepTrees};
}

// NOLINTNEXTLINE(readability-function-size): it is one table
std::vector<CandidateRecipe> portfolio_of_regressors() {
  using N = NetworkRecipe;
  return {N{.hidden = {256, 128, 128},
            .steps = 4000,
            .dropout = 0.1,
            .weight_decay = 0.2,
            .input_l1 = 0.1,
            .frequency_max = 10,
            .periodic_width = 6,
            .statistics = kNone},
          N{.hidden = {256, 128},
            .steps = 1500,
            .rate_factor = 1,
            .dropout = 0.1,
            .input_l1 = 0,
            .input_scale_rate = 0,
            .frequency_max = 20,
            .periodic_width = 4,
            .statistics = kNone},
          N{.hidden = {64, 64}, .input_l1 = 0.3, .statistics = kNone},
          kDeepTrees,
          N{.steps = 2000,
            .rate_factor = 1.5,
            .dropout = 0,
            .input_l1 = 0.02,
            .input_scale_rate = 0.02,
            .relevance_power = 0.5,
            .frequency_max = 10,
            .periodic_width = 4,
            .statistics = kNone},
          N{.hidden = {64, 64},
            .steps = 4000,
            .dropout = 0.15,
            .statistics = kNone,
            .loss = N::kSquaredError},
          kStumpLikeTrees,
          N{.hidden = {256, 256},
            .steps = 2000,
            .rate_factor = 1,
            .dropout = 0.15,
            .input_l1 = 0,
            .input_scale_rate = 0,
            .statistics = kNone},
          N{.hidden = {256, 256, 256},
            .steps = 3000,
            .rate_factor = 1,
            .dropout = 0.1,
            .input_l1 = 0.02,
            .input_scale_rate = 0.02,
            .frequency_max = 10,
            .periodic_width = 4,
            .statistics = kNone,
            .loss = N::kSquaredError},
          kSlowTrees,
          N{.hidden = {128, 128, 128},
            .steps = 2000,
            .embeds_categories = true,
            .loss = N::kOtherDeviance},
          N{.steps = 2000,
            .rate_factor = 1,
            .input_l1 = 0,
            .frequency_max = 0,
            .statistics = kNone,
            .loss = N::kSquaredError},
          kShallowTrees,
          N{.steps = 6000,
            .rate_factor = 1.5,
            .weight_decay = 0.1,
            .input_l1 = 0.03,
            .input_scale_rate = 0.03,
            .frequency_max = 40,
            .periodic_width = 6,
            .statistics = kNone},
          N{.hidden = {256, 128}, .rate_factor = 3, .dropout = 0.3, .statistics = kNone},
          N{.hidden = {256}, .input_l1 = 0.2, .statistics = kNone}};
}

Statistics draw_statistics(ml::SplitMix64& random) {
  return ml::draw_one_of(random, {kNone, kOfCategories, kOfSingleColumns, kOfCrosses});
}

// The members of a braced list are evaluated in order, so these draws are reproducible.
TreeRecipe draw_trees(ml::SplitMix64& random) {
  return {.depth = ml::draw_one_of(random, {3U, 4U, 5U, 6U, 8U, 10U}),
          .rounds_factor = 2,
          .column_fraction = ml::draw_log_uniform(random, 0.1, 1),
          .row_fraction = ml::draw_one_of(random, {0.5, 0.8, 1.0}),
          .min_child_weight = ml::draw_log_uniform(random, 0.03, 10),
          .l2 = ml::draw_log_uniform(random, 0.1, 20),
          .bins = ml::draw_one_of(random, {31U, 63U, 255U}),
          .statistics = draw_statistics(random),
          .is_one_hot = random.below(2) == 0};
}

NetworkRecipe draw_network(ml::SplitMix64& random) {
  const std::uint32_t depth = ml::draw_one_of(random, {2U, 3U});
  return {.hidden = std::vector(depth, ml::draw_one_of(random, {64U, 128U, 128U, 256U})),
          .steps = ml::draw_log_uniform(random, 1000, 6000) * 2 / depth,
          .rate_factor = ml::draw_log_uniform(random, 0.7, 3),
          .dropout = ml::draw_one_of(random, {0.0, 0.05, 0.1, 0.25}),
          .weight_decay = ml::draw_one_of(random, {0.01, 0.1, 0.3}),
          .input_l1 = ml::draw_one_of(random, {0.0, 0.03, 0.1, 0.3}),
          .input_scale_rate = ml::draw_one_of(random, {0.0, 0.03, 0.1}),
          .relevance_power = ml::draw_one_of(random, {0.0, 0.5, 1.0}),
          .label_smoothing = ml::draw_one_of(random, {0.0, 0.1}),
          .frequency_max = ml::draw_log_uniform(random, 0.5, 30),
          .periodic_width = ml::draw_one_of(random, {2U, 4U, 8U}),
          .statistics = draw_statistics(random),
          .embeds_categories = random.below(2) == 0,
          .loss = ml::draw_one_of(random,
                                  {NetworkRecipe::kUsualLoss,
                                   NetworkRecipe::kSquaredError,
                                   NetworkRecipe::kOtherDeviance})};
}

}  // namespace

std::uint32_t cross_inputs_for(Statistics statistics, const DataShape& data) {
  return std::array{0U, data.category_inputs, data.single_inputs, data.cross_inputs}.at(
      static_cast<std::size_t>(statistics));
}

NetworkRecipe fast_network(const DataShape& data) {
  if (data.outputs > ml::kCrossLabelsMax || data.inputs.empty()) {
    // Problems with many classes keep more epochs, because each class needs enough updates.
    NetworkRecipe network = binned_network(data);
    network.epochs = generous_epochs(data.rows) * std::clamp(data.outputs / 25.0, 0.32, 1.0);
    network.rate_factor = data.rows < kRowsOfSmallTable ? std::numbers::sqrt2 : 1;
    network.statistics = kOfCrosses;
    network.reads_derived = true;
    return network;
  }
  if (is_large(data) || ml::has_classes(data.objective)) {
    return selective_network(data);
  }
  return {.hidden = {64, 64},
          .steps = 450,
          .rate_factor = 1.5,
          .dropout = 0,
          .input_l1 = 0.03,
          .relevance_power = 0.5,
          .statistics = kOfCrosses,
          .embeds_categories = true,
          .reads_derived = true};
}

NetworkRecipe single_network(const DataShape& data) {
  const bool is_tiny = data.rows < kRowsOfTinyTable;
  NetworkRecipe network = binned_network(data);
  network.hidden.assign(2, is_tiny ? 128 : 256);
  network.epochs = is_tiny ? 100 : generous_epochs(data.rows);
  network.relevance_power = has_many_columns(data) ? 1 : 0;
  network.reads_derived = true;
  return network;
}

NetworkRecipe text_network(const DataShape& data, Effort effort) {
  NetworkRecipe network = binned_network(data);
  network.hidden = {data.outputs > ml::kCrossLabelsMax ? 128U : 32U};
  network.epochs *= effort == Effort::kFast ? 0.6 : 1;
  network.dropout = 0.3;
  return network;
}

NetworkRecipe linear_text_model(const DataShape& data) {
  NetworkRecipe model = binned_network(data);
  model.hidden = {};
  model.dropout = 0;
  model.embedding_damping = 1;  // Early stopping then shrinks rare terms, as an L2 penalty would.
  return model;
}

std::vector<NetworkRecipe> default_networks(const DataShape& data) {
  if (is_large(data)) {
    return default_networks_of_large_table(data);
  }
  std::vector<NetworkRecipe> networks;
  if (!ml::has_classes(data.objective)) {
    networks = default_regressors();
  } else if (data.rows < kRowsOfTinyTable) {  // Periodic embeddings overfit so few class labels.
    networks = {single_network(data), selective_alternative(data)};
  } else if (data.outputs > ml::kCrossLabelsMax) {
    networks = default_classifiers_of_many_classes(data);
  } else {
    networks = default_classifiers(data);
  }
  const bool has_choice = data.targets.is_skewed || data.targets.spans_magnitudes ||
                          has_many_columns(data) || data.single_inputs > 0;
  if (data.rows < kRowsOfTinyTable && !has_choice) {
    networks.resize(1);
  }
  // The other networks stay as they are, so that validation can reject these inputs.
  if (compares_crosses(data) || data.derived_fields > 0) {
    networks.push_back({.hidden = {64, 64},
                        .dropout = ml::has_classes(data.objective) ? 0.2 : 0.05,
                        .input_l1 = 0.15,
                        .input_scale_rate = 0.1,
                        .relevance_power = 1,
                        .statistics = kOfCrosses,
                        .embeds_categories = !ml::has_classes(data.objective),
                        .reads_derived = true});
  }
  return networks;
}

CandidateRecipe further_candidate(const DataShape& data, std::uint32_t number) {
  const std::vector<CandidateRecipe> fixed =
      ml::has_classes(data.objective) ? portfolio_of_classifiers() : portfolio_of_regressors();
  if (number < fixed.size()) {
    return fixed[number];
  }
  ml::SplitMix64 random(ml::SplitMix64(number).next());
  return number % 4 == 3 ? CandidateRecipe(draw_trees(random)) : draw_network(random);
}

std::uint32_t further_candidate_count(const DataShape& data, const TrainingOptions& options) {
  // On other data, `accurate` spends its time on more members instead.
  const auto [accurate, best] =
      is_large(data) || !has_table_columns(data) ? std::pair(0U, 8U) : std::pair(6U, 40U);
  return options.search.value_or(options.effort == Effort::kBest ? best
                                 : options.is_thorough()         ? accurate
                                                                 : 0);
}

}  // namespace gradmill::pipeline
