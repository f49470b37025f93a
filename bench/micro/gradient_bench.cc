// One forward and backward pass by the tuned, Eigen and reference kernels.
#include <array>
#include <cmath>
#include <numeric>
#include <vector>

#include <benchmark/benchmark.h>

#include "base/check.h"
#include "ml/gradient/batch_kernel.h"
#include "ml/gradient/eigen_kernel.h"
#include "ml/gradient/gradient_reference.h"
#include "ml/threads/parallel.h"
#include "ml/training/initial_parameters.h"
#include "ml/training/samples.h"
#include "workloads.h"

namespace gradmill::bench {
namespace {

/// A network and one batch of dense features, in the shape given by the benchmark's arguments.
struct GradientProblem {
  explicit GradientProblem(const benchmark::State& state)
      : threads(static_cast<int>(state.range(4))) {
    const auto argument = [&](std::size_t n) { return static_cast<std::uint32_t>(state.range(n)); };
    rule = mini_batch({argument(0), argument(1), argument(2)}, ml::Optimizer::kSgd, argument(3));
    shard = pixels(rule.batch_size, rule.topology);
    std::vector<float> centred;
    for (const std::uint8_t pixel : std::get<std::vector<std::uint8_t>>(shard.values)) {
      centred.push_back(static_cast<float>(pixel) / 255 - 0.1F);
    }
    shard.values = std::move(centred);
    parameters = ml::initial_parameters<float>(rule);
    gradient.resize(parameters.size());
  }

  double reference_pass() {
    return ml::gradient_reference<float>(
        rule.topology, rule.activation, {}, shard, parameters, gradient);
  }

  int threads;
  ml::TrainingConfig rule;
  ml::Shard shard;
  std::vector<float> parameters;
  std::vector<float> gradient;
};

template <class Kernel>
void measure_kernel(benchmark::State& state, GradientProblem& problem) {
  Kernel kernel(problem.rule.topology, problem.rule.activation, 0, problem.threads);
  const ml::Samples samples = ml::prepare_samples(problem.shard, problem.rule);
  std::vector<std::uint32_t> rows(problem.shard.rows);
  std::iota(rows.begin(), rows.end(), 0U);
  ml::AlignedArray<float> parameters(kernel.size());
  ml::AlignedArray<float> gradient(kernel.size());
  kernel.import_parameters(problem.parameters, parameters.data());
  const auto pass = [&] {
    return kernel.batch(std::get<ml::SampleRows<float>>(samples.layout),
                        rows,
                        parameters.data(),
                        gradient.data(),
                        [](const auto& /*chunk*/) {});
  };
  GRADMILL_CHECK(std::abs(pass() / problem.reference_pass() - 1) < 1e-4);
  for (auto _ : state) {
    benchmark::DoNotOptimize(pass());
  }
  count_passes(state, problem.rule, problem.shard.rows);
}

void tuned(benchmark::State& state) {
  GradientProblem problem(state);
  ml::with_team(problem.threads, [&] { measure_kernel<ml::BatchKernel<float>>(state, problem); });
}

void eigen(benchmark::State& state) {
  GradientProblem problem(state);
  measure_kernel<ml::EigenKernel<float>>(state, problem);
}

void reference(benchmark::State& state) {
  GradientProblem problem(state);
  for (auto _ : state) {
    benchmark::DoNotOptimize(problem.reference_pass());
  }
  count_passes(state, problem.rule, problem.shard.rows);
}

template <int MaxThreads>
void shapes(benchmark::Benchmark* family) {
  family->ArgNames({"in", "hidden", "out", "batch", "threads"})->UseRealTime();
  for (const auto& [in, hidden, out, batch] :
       {std::array{16, 24, 26, 64}, {256, 256, 26, 1024}, {784, 512, 10, 256}}) {
    for (int threads = 1; threads <= MaxThreads; threads *= 2) {
      family->Args({in, hidden, out, batch, threads});
    }
  }
}

BENCHMARK(tuned)->Name("gradient/tuned")->Apply(shapes<4>);
BENCHMARK(eigen)->Name("gradient/eigen")->Apply(shapes<4>);
BENCHMARK(reference)->Name("gradient/reference")->Apply(shapes<1>);

}  // namespace
}  // namespace gradmill::bench
