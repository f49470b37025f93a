// Prediction from raw rows on one core.
#include <memory>
#include <vector>

#include <benchmark/benchmark.h>

#include "ml/inference/predictor.h"
#include "ml/learners/mlp/mlp_member.h"
#include "ml/training/initial_parameters.h"
#include "workloads.h"

namespace gradmill::bench {
namespace {

void predict(benchmark::State& state, const ml::TrainingConfig& rule) {
  const ml::Shard shard = pixels(static_cast<std::uint32_t>(state.range(0)), rule.topology);
  const ml::RowsView rows = {
      shard.rows, shard.features, std::get<std::vector<std::uint8_t>>(shard.values).data()};
  const std::vector<ml::WeightedMember> members = {
      {ml::make_mlp_member(rule, ml::initial_parameter_bytes(rule))}};
  ml::Predictor predictor(ml::problem_of(rule), members);
  std::vector<std::uint16_t> classes(shard.rows);
  std::vector<float> probabilities(shard.rows);
  for (auto _ : state) {
    predictor.predict(rows, classes.data(), probabilities.data());
  }
  state.counters["rows"] =
      benchmark::Counter(shard.rows, benchmark::Counter::kIsIterationInvariantRate);
}

void by_rows(benchmark::Benchmark* family) { family->ArgName("rows")->Arg(1)->Arg(4096); }

BENCHMARK_CAPTURE(predict, mlp_16_24_26, full_batch())->Apply(by_rows);
BENCHMARK_CAPTURE(predict, mlp_784_512_10, mini_batch({784, 512, 10}, ml::Optimizer::kSgd, 1))
    ->Apply(by_rows);

}  // namespace
}  // namespace gradmill::bench
