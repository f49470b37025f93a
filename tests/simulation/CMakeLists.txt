gradmill_optimise_tests()

add_executable(simulation
  cluster.cc coordinator.cc fault_scenario.cc main.cc monitor.cc node.cc oracle.cc rule_scenarios.cc
  scale.cc store.cc workload.cc)
gradmill_compile_together(simulation)
target_include_directories(simulation PRIVATE "${PROJECT_SOURCE_DIR}/tests")
target_link_libraries(simulation PRIVATE gradmill_model gradmill_warnings)

function(gradmill_simulation_test name histories)
  add_test(NAME ${configuration}.simulation.${name} COMMAND simulation --histories ${histories})
  set_tests_properties(${configuration}.simulation.${name} PROPERTIES LABELS simulation COST 10 TIMEOUT 180 ${ARGN})
endfunction()

set(fence "${PROJECT_SOURCE_DIR}/src/compute_node/worker/cluster_fence.cc")
if(GRADMILL_SANITIZE OR NOT GRADMILL_TESTS STREQUAL "all")
  target_sources(simulation PRIVATE $<TARGET_OBJECTS:gradmill_core> "${fence}")
  gradmill_simulation_test(histories 300)
  return()
endif()

# The full tier compiles the code under test again, with the defects of defects.txt.
# The environment variable GRADMILL_DEFECT enables one of them.
file(GLOB_RECURSE plantable CONFIGURE_DEPENDS
     "${PROJECT_SOURCE_DIR}/src/coordinator/scheduler/*.cc" "${PROJECT_SOURCE_DIR}/src/job/kinds/*.cc")
add_library(gradmill_planted OBJECT ${plantable} "${fence}" planted.cc)
gradmill_compile_together(gradmill_planted)
target_compile_definitions(gradmill_planted PRIVATE GRADMILL_PLANTED_DEFECTS)
target_link_libraries(gradmill_planted PRIVATE gradmill_base gradmill_warnings)
target_link_libraries(simulation PRIVATE gradmill_planted)

gradmill_simulation_test(histories 2000)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS defects.txt)
file(STRINGS defects.txt defects)
foreach(line IN LISTS defects)
  string(REGEX MATCH "^[a-z-]+" defect "${line}")
  gradmill_simulation_test(defect.${defect} 2000 ENVIRONMENT GRADMILL_DEFECT=${defect}
                           PASS_REGULAR_EXPRESSION "invariant [a-z_]+ violated")
endforeach()
