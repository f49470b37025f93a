// The peak rate of fused multiply-adds on one core: the upper bound for any kernel.
#include <cstddef>

#include <benchmark/benchmark.h>

#include "ml/kernel/lanes.h"

namespace gradmill::bench {
namespace {

template <class T>
void fma_peak(benchmark::State& state) {
  using V = ml::Lanes<T>;
  // Twelve registers are enough to hide the instruction's latency, and few enough not to spill.
  constexpr std::size_t kChains = 12 / V::kParts;
  constexpr std::size_t kSteps = 20'000;
  for (auto _ : state) {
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
  }
  state.counters["FLOP"] = {2.0 * kChains * kSteps * V::kCount,
                            benchmark::Counter::kIsIterationInvariantRate};
}
BENCHMARK_TEMPLATE(fma_peak, float);
BENCHMARK_TEMPLATE(fma_peak, double);

}  // namespace
}  // namespace gradmill::bench
