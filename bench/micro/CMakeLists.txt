# Micro-benchmarks on Google Benchmark. scripts/bench --kernel builds and runs them.
find_package(benchmark CONFIG REQUIRED)
gradmill_benchmark(micro_bench fma_peak_bench.cc gradient_bench.cc main.cc prediction_bench.cc recipe_bench.cc
                   table_bench.cc training_bench.cc workloads.cc)
# The peak is that of this machine, and needs its accumulators in registers.
set_source_files_properties(fma_peak_bench.cc PROPERTIES COMPILE_OPTIONS "-O3;-march=native"
                            SKIP_UNITY_BUILD_INCLUSION ON)
gradmill_compile_together(micro_bench)
gradmill_link(micro_bench gradmill_api benchmark::benchmark)

add_test(NAME micro_bench_smoke COMMAND micro_bench --benchmark_min_time=0.001)
set_tests_properties(micro_bench_smoke PROPERTIES TIMEOUT 120)
gradmill_suite(integrations bench TARGETS benchmarks TESTS micro_bench_smoke)
