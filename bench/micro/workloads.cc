#include "workloads.h"

#include <random>
#include <utility>

#include "ml/letters.h"

namespace gradmill::bench {

ml::Shard letters(const std::string& name) {
  return ml::read_letters(GRADMILL_SOURCE_DIR "/data/letters/" + name);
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

void count_passes(benchmark::State& state, const ml::Topology& topology, double rows) {
  constexpr auto kRate = benchmark::Counter::kIsIterationInvariantRate;
  state.counters["rows"] = {rows, kRate};
  state.counters["FLOP"] = {rows * ml::pass_flop(topology), kRate};
}

}  // namespace gradmill::bench
