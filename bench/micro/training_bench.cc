// Whole training tasks, including the optimiser, through the functions that a compute node calls.
// bench/training/kernel.py compares these benchmarks with PyTorch and NumPy, and refers to them by
// name.
#include <cmath>
#include <string>
#include <vector>

#include <benchmark/benchmark.h>

#include "ml/kernel/kernels.h"
#include "ml/threads/parallel.h"
#include "ml/training/initial_parameters.h"
#include "ml/training/server_optimizer.h"
#include "ml/training/trainer.h"
#include "workloads.h"

namespace gradmill::bench {
namespace {

/// Measures one long task; each benchmark iteration is one epoch.
void train(benchmark::State& state,
           ml::TrainingConfig rule,
           ml::KernelChoice kernel = ml::KernelChoice::kGradmill) {
  ml::choose_kernel(kernel);
  const ml::Shard shard =
      rule.topology.features() == 16 ? letters("train_letters1.txt") : pixels(2560, rule.topology);
  if (rule.optimizer != ml::Optimizer::kGd) {
    rule.standardization = ml::standardization_of(std::vector{shard});
  }
  rule.epochs = static_cast<std::uint32_t>(state.max_iterations);
  const ml::Samples samples = ml::prepare_samples(shard, rule);
  const std::string parameters = ml::initial_parameter_bytes(rule);
  const auto threads = static_cast<int>(state.range(0));
  measure_training(state, rule, shard.rows, threads, [&] {
    return ml::Trainer(threads).train(rule, samples, parameters, {}, {});
  });
  ml::choose_kernel(ml::KernelChoice::kGradmill);
}

void by_threads(benchmark::Benchmark* family) {
  family->ArgName("threads")->Arg(1)->Arg(2)->UseRealTime();
}

constexpr ml::Optimizer kSgd = ml::Optimizer::kSgd;
constexpr ml::Optimizer kAdam = ml::Optimizer::kAdam;
BENCHMARK_CAPTURE(train, letters_full, full_batch())->Apply(by_threads);
BENCHMARK_CAPTURE(train, double_letters_full, full_batch(ml::Precision::kDouble))
    ->Apply(by_threads);
BENCHMARK_CAPTURE(train, letters_b64, mini_batch({16, 24, 26}, kSgd, 64))->Apply(by_threads);
BENCHMARK_CAPTURE(train, mlp_16_256_128_26_b64, mini_batch({16, 256, 128, 26}, kAdam, 64))
    ->Apply(by_threads);
BENCHMARK_CAPTURE(train, mlp_16_256_256_26_b32, mini_batch({16, 256, 256, 26}, kAdam, 32))
    ->Apply(by_threads);
BENCHMARK_CAPTURE(train, mlp_16_256_256_26_b128, mini_batch({16, 256, 256, 26}, kAdam, 128))
    ->Apply(by_threads);
BENCHMARK_CAPTURE(train, mnist_784_512_10_b256, mini_batch({784, 512, 10}, kSgd, 256))
    ->Apply(by_threads);
BENCHMARK_CAPTURE(train,
                  eigen_mnist_784_512_10_b256,
                  mini_batch({784, 512, 10}, kSgd, 256),
                  ml::KernelChoice::kEigen)
    ->Apply(by_threads);

/// The README's positional example without a cluster: 3 rounds of 75 epochs on 11 shards, two at a
/// time.
void letters_example(benchmark::State& state) {
  ml::TrainingConfig rule = full_batch();
  rule.epochs = 75;
  rule.min_loss_change = 0.2;
  std::vector<ml::Samples> samples;
  std::vector<ml::WeightedDelta> deltas;
  for (int k = 1; k <= 11; ++k) {
    const ml::Shard shard = letters("train_letters" + std::to_string(k) + ".txt");
    deltas.push_back({{}, shard.rows});
    samples.push_back(ml::prepare_samples(shard, rule));
  }
  std::vector<ml::TrainingResult> results(samples.size());
  for (auto _ : state) {
    std::string parameters = ml::initial_parameter_bytes(rule);
    ml::ServerState server;
    for (std::uint32_t round = 1; round <= 3; ++round) {
      ml::coarse_parallel_for(samples.size(), 2, [&](std::size_t k, int /*worker*/) {
        const ml::TaskPosition position = {round, 3, static_cast<std::uint32_t>(k)};
        results[k] = ml::Trainer(1).train(rule, samples[k], parameters, position, {});
        deltas[k] = {results[k].delta, deltas[k].rows};
      });
      parameters = ml::server_step(parameters, deltas, rule.precision, {}, server);
    }
  }
}
BENCHMARK(letters_example)->UseRealTime();

}  // namespace
}  // namespace gradmill::bench
