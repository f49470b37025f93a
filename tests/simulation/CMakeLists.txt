gradmill_optimise_tests()

add_library(gradmill_simulator OBJECT
  cluster.cc coordinator.cc fault_scenario.cc learner.cc main.cc monitor.cc node.cc oracle.cc preparer.cc
  rule_scenarios.cc scale.cc store.cc workload.cc)
gradmill_compile_together(gradmill_simulator)
target_include_directories(gradmill_simulator PRIVATE "${PROJECT_SOURCE_DIR}/tests")
target_link_libraries(gradmill_simulator PUBLIC gradmill_job gradmill_warnings)

add_executable(simulation)
target_link_libraries(simulation PRIVATE gradmill_simulator gradmill_coordinator_scheduler gradmill_compute_node)
add_test(NAME ${configuration}.simulation.short COMMAND simulation --histories 300)
set_tests_properties(${configuration}.simulation.short PROPERTIES COST 10 TIMEOUT 600)
if(GRADMILL_SANITIZE)
  return()
endif()

# This program compiles the code under test again, with the defects of defects.txt.
# The environment variable GRADMILL_DEFECT enables one of them.
file(GLOB_RECURSE scheduler CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/src/coordinator/scheduler/*.cc")
file(GLOB_RECURSE jobs CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/src/job/*.cc")
add_executable(simulation_with_defects
               ${scheduler} ${jobs} "${PROJECT_SOURCE_DIR}/src/compute_node/worker/cluster_fence.cc" planted.cc)
gradmill_compile_together(simulation_with_defects)
target_compile_definitions(simulation_with_defects PRIVATE GRADMILL_PLANTED_DEFECTS)
target_link_libraries(simulation_with_defects PRIVATE gradmill_simulator)

function(gradmill_simulation_test name histories)
  set(test ${configuration}.simulation.${name})
  add_test(NAME ${test} COMMAND simulation_with_defects --histories ${histories})
  set_tests_properties(${test} PROPERTIES COST 10 TIMEOUT 1200 ${ARGN})
  gradmill_suite(faults simulation TESTS ${test} TARGETS simulation_with_defects)
endfunction()

gradmill_simulation_test(histories 10000)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS defects.txt)
file(STRINGS defects.txt defects)
foreach(line IN LISTS defects)
  string(REGEX MATCH "^[a-z-]+" defect "${line}")
  gradmill_simulation_test(defect.${defect} 2000 ENVIRONMENT GRADMILL_DEFECT=${defect}
                           PASS_REGULAR_EXPRESSION "invariant [a-z_]+ violated")
endforeach()
