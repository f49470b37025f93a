// Runs the micro-benchmarks. Accepts Google Benchmark's options, such as --benchmark_filter.
#include <benchmark/benchmark.h>

#include "ml/kernel/kernels.h"

int main(int argc, char** argv) {
  benchmark::SetDefaultTimeUnit(benchmark::kMicrosecond);
  benchmark::Initialize(&argc, argv);
  if (benchmark::ReportUnrecognizedArguments(argc, argv)) {
    return 2;
  }
  benchmark::AddCustomContext("kernel_isa", gradmill::ml::kernels().name);
  return benchmark::RunSpecifiedBenchmarks() > 0 ? 0 : 2;
}
