gradmill_optimise_tests()

# Chaos: real processes under seeded faults. The logic is a library, so that it can be tested.
gradmill_test_library(gradmill_chaos_core SOURCES
  frame_filter.cc injector.cc jobs.cc lane.cc measures.cc network_namespace.cc observer.cc plan.cc
  proxy.cc report.cc stage.cc
  LINK gradmill_system)
target_include_directories(gradmill_chaos_core PUBLIC "${PROJECT_SOURCE_DIR}/tests")

gradmill_test_program(chaos_unit_test
  SOURCES measures_test.cc plan_test.cc proxy_test.cc report_test.cc
  LINK gradmill_chaos_core)
add_test(NAME ${configuration}.chaos.unit COMMAND chaos_unit_test --gtest_brief=1)
set_tests_properties(${configuration}.chaos.unit PROPERTIES TIMEOUT 300)

add_executable(gradmill_chaos main.cc)
target_link_libraries(gradmill_chaos PRIVATE gradmill_chaos_core gradmill_test_composition gradmill_options gradmill_warnings)

# This seed covers every fault in the shortest time.
add_test(NAME ${configuration}.chaos.short COMMAND gradmill_chaos --minutes 0.4 --seed 925)
set_tests_properties(${configuration}.chaos.short PROPERTIES PROCESSORS 2 COST 100 TIMEOUT 600)

gradmill_suite(faults chaos NEEDS debian/iproute2
               TESTS ${configuration}.chaos.unit ${configuration}.chaos.short
               TARGETS gradmill_chaos_core chaos_unit_test gradmill_chaos)
