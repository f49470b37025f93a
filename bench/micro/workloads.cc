#include "workloads.h"

#include <chrono>
#include <random>
#include <utility>

#include "base/check.h"
#include "ml/kernel/kernel_table.h"
#include "ml/letters.h"
#include "support/paths.h"

namespace gradmill::bench {
namespace {

/// Periodic embeddings add three products of their own, and one for the deltas of their outputs.
double product_flop(const ml::TrainingConfig& rule) {
  const double embedded = 1.0 * rule.inputs.periodic_fields() * rule.inputs.periodic_width;
  return ml::pass_flop(rule.topology) +
         2 * embedded * (3.0 * ml::kFrequencies + rule.topology.units[1]);
}

}  // namespace

ml::Shard letters(const std::string& name) {
  return ml::read_letters(source_path("data/letters/") + name);
}

ml::Shard pixels(std::uint32_t rows, const ml::Topology& topology) {
  std::mt19937 generator(1);
  ml::Shard shard;
  shard.rows = rows;
  shard.features = topology.features();
  shard.classes = topology.classes();
  std::vector<std::uint8_t> values(std::size_t{rows} * shard.features);
  for (std::uint8_t& value : values) {
    const auto draw = static_cast<std::uint32_t>(generator());
    value = static_cast<std::uint8_t>(draw % 5 == 0 ? draw >> 24U : 0);
  }
  shard.values = std::move(values);
  for (std::uint32_t row = 0; row < rows; ++row) {
    shard.labels.push_back(static_cast<std::uint16_t>(generator() % shard.classes));
  }
  return shard;
}

ml::TrainingConfig full_batch(ml::Precision precision) {
  ml::TrainingConfig rule;
  rule.topology.units = {16, 24, 26};
  rule.precision = precision;
  rule.learning_rate = 1e-4;
  rule.epochs = 1;
  rule.min_loss_change = 0;
  return rule;
}

ml::TrainingConfig mini_batch(std::vector<std::uint32_t> units,
                              ml::Optimizer optimizer,
                              std::uint32_t batch_size) {
  ml::TrainingConfig rule;
  rule.topology.units = std::move(units);
  rule.optimizer = optimizer;
  rule.learning_rate = 1e-3;
  rule.batch_size = batch_size;
  rule.epochs = 1;
  return rule;
}

void count_passes(benchmark::State& state, const ml::TrainingConfig& rule, double rows) {
  constexpr auto kRate = benchmark::Counter::kIsIterationInvariantRate;
  state.counters["rows"] = {rows, kRate};
  state.counters["FLOP"] = {rows * product_flop(rule), kRate};
}

void measure_training(benchmark::State& state,
                      const ml::TrainingConfig& rule,
                      std::uint32_t rows,
                      int threads,
                      const std::function<ml::TrainingResult()>& train) {
  const double peak = threads * fma_peak();
  const auto start = std::chrono::steady_clock::now();
  while (state.KeepRunningBatch(state.max_iterations)) {
    GRADMILL_CHECK(!train().diverged);
  }
  const std::chrono::duration<double> time = std::chrono::steady_clock::now() - start;
  const double passes = 1.0 * rows * rule.epochs;
  count_passes(state, rule, passes / static_cast<double>(state.max_iterations));
  if (rule.precision == ml::Precision::kFloat) {
    state.counters["of_peak"] = passes * product_flop(rule) / time.count() / peak;
  }
}

}  // namespace gradmill::bench
