# The simulated clusters of scripts/bench --scale. The code that it measures is in the libraries.
gradmill_benchmark(scale_replay main.cc measured_job.cc replay.cc)
target_compile_options(scale_replay PRIVATE -O1)
gradmill_compile_together(scale_replay)
gradmill_link(scale_replay gradmill_coordinator)

add_test(NAME scale_smoke COMMAND ${PROJECT_SOURCE_DIR}/build/venv/bin/python -B
         ${PROJECT_SOURCE_DIR}/tests/bench/scale_test.py)
set_tests_properties(scale_smoke PROPERTIES TIMEOUT 300 PROCESSORS 2)
gradmill_suite(integrations bench TARGETS benchmarks TESTS scale_smoke)
