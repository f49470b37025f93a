gradmill_optimise_tests()

# The simulator, and one with a core that has the defects of defects.txt, one at a time.
add_library(gradmill_simulation OBJECT
  arithmetic.cc coordinator_process.cc disk.cc heart.cc history.cc job_monitor.cc main.cc network.cc
  node.cc node_monitor.cc offer_monitor.cc plan.cc prediction_monitor.cc round_monitor.cc
  scale.cc search.cc share_monitor.cc strikes.cc task_call.cc writer.cc)
gradmill_compile_together(gradmill_simulation)
target_include_directories(gradmill_simulation PRIVATE "${PROJECT_SOURCE_DIR}/tests")
target_link_libraries(gradmill_simulation PUBLIC gradmill_coordinator gradmill_options
                      PRIVATE gradmill_warnings)
add_executable(simulation)
target_link_libraries(simulation PRIVATE gradmill_simulation)

# The long search and the planted defects are for the full test tier, without sanitizers.
if(NOT (configuration STREQUAL "release" AND GRADMILL_TESTS STREQUAL "all"))
  add_test(NAME ${configuration}.simulation.histories COMMAND simulation --histories 2000)
  set_tests_properties(${configuration}.simulation.histories PROPERTIES LABELS simulation
                       PROCESSORS 2 COST 100 TIMEOUT 180)
  return()
endif()

# The rarest planted defect shows within 5,000 histories. scripts/simulate looks for rarer ones.
add_test(NAME release.simulation.histories COMMAND simulation --histories 20000)
add_test(NAME release.simulation.scale COMMAND simulation --scale)
set_tests_properties(release.simulation.histories release.simulation.scale
                     PROPERTIES LABELS simulation PROCESSORS 2 COST 100 TIMEOUT 180)
# It measures time, which doubles where other tests take turns with it in the processor's caches.
set_tests_properties(release.simulation.scale PROPERTIES RUN_SERIAL ON)

file(GLOB_RECURSE core CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/src/coordinator/core/*.cc")
add_library(gradmill_faulty_core STATIC ${core} planted.cc)
gradmill_compile_together(gradmill_faulty_core)
target_compile_definitions(gradmill_faulty_core PRIVATE GRADMILL_PLANTED_DEFECTS)
target_link_libraries(gradmill_faulty_core PUBLIC gradmill_common PRIVATE gradmill_warnings)
add_executable(simulation_with_defects)
# This core comes first, so that nothing is taken from the sound one.
target_link_libraries(simulation_with_defects PRIVATE gradmill_faulty_core gradmill_simulation)

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS defects.txt)
file(STRINGS defects.txt defects)
foreach(line IN LISTS defects)
  string(REGEX MATCH "^[a-z-]+" defect "${line}")
  add_test(NAME release.simulation.defect.${defect}
           COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/defect_test.sh" $<TARGET_FILE:simulation_with_defects> 20000)
  set_tests_properties(release.simulation.defect.${defect} PROPERTIES LABELS simulation
                       ENVIRONMENT GRADMILL_DEFECT=${defect} PROCESSORS 2 COST 100 TIMEOUT 60)
endforeach()
