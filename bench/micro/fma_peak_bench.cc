// The peak rate of fused multiply-adds on one core: the upper bound for any kernel.
#include <algorithm>
#include <chrono>
#include <cstddef>

#include <benchmark/benchmark.h>

#include "ml/kernel/lanes.h"
#include "workloads.h"

namespace gradmill::bench {
namespace {

/// Returns the number of floating-point operations that it has done.
template <class T>
double multiply_and_add() {
  using V = ml::Lanes<T>;
  // Twelve registers are enough to hide the instruction's latency, and few enough not to spill.
  constexpr std::size_t kChains = 12 / V::kParts;
  constexpr std::size_t kSteps = 20'000;
  T term = T(0.001);
  benchmark::DoNotOptimize(&term);
  V chains[kChains];
  for (std::size_t c = 0; c < kChains; ++c) {
    chains[c] = V::splat(static_cast<T>(c));
  }
  for (std::size_t step = 0; step < kSteps; ++step) {
#pragma GCC unroll 12
    for (V& chain : chains) {
      chain = fma(chain, V::splat(T(0.999)), V::splat(term));
    }
  }
  V sum = V::splat(0);
  for (const V& chain : chains) {
    sum = sum + chain;
  }
  benchmark::DoNotOptimize(tree_sum(sum));
  return 2.0 * kChains * kSteps * V::kCount;
}

template <class T>
void measure_peak(benchmark::State& state) {
  double flop = 0;
  for (auto _ : state) {
    flop += multiply_and_add<T>();
  }
  state.counters["FLOP"] = {flop, benchmark::Counter::kIsRate};
}
BENCHMARK(measure_peak<float>)->Name("fma_peak<float>");
BENCHMARK(measure_peak<double>)->Name("fma_peak<double>");

}  // namespace

double fma_peak() {
  double best = 0;
  for (int run = 0; run < 200; ++run) {
    const auto start = std::chrono::steady_clock::now();
    const double flop = multiply_and_add<float>();
    const std::chrono::duration<double> time = std::chrono::steady_clock::now() - start;
    best = std::max(best, flop / time.count());
  }
  return best;
}

}  // namespace gradmill::bench
