# A test belongs to the suite that its label suite:NAME names, and otherwise to `standard`. The suites asan and tsan are
# all the tests of those presets. What a test needs is a CTest fixture, so a part of a suite installs only its own needs.

set(support "${PROJECT_SOURCE_DIR}/scripts/support")
set(setup_root sh -c "[ $(id -u) -eq 0 ] || ! echo 'these tests create namespaces and mounts, and need root'")
set(setup_deploy-tools "${support}/install-deploy-tools")
set(setup_installation "${support}/install-for-journeys")
set(setup_onnxruntime "${support}/fetch-onnxruntime")
set(setup_previous-release "${support}/build-previous-release")
set(setup_promtool "${support}/fetch-server" prometheus promtool)
set(setup_seaweedfs "${support}/fetch-seaweedfs")
set(setup_solvers "${support}/fetch-conda" solvers conda mamba micromamba pip)
foreach(name IN ITEMS opencv peers release spark-ray)
  set(setup_${name} "${support}/install-python-packages" --${name})
endforeach()

# gradmill_suite(SUITE TOPIC NEEDS … TARGETS … TESTS …): moves tests of this directory from the standard suite to SUITE,
# where `-L TOPIC` selects them. NEEDS names the setup_ commands above, or debian/PACKAGE. The TARGETS are built only for
# these tests. Call it after setting other labels and fixtures.
function(gradmill_suite suite topic)
  cmake_parse_arguments(ARG "" "" "NEEDS;TARGETS;TESTS" ${ARGN})
  foreach(target IN LISTS ARG_TARGETS)
    set_target_properties(${target} PROPERTIES EXCLUDE_FROM_ALL ON)
    list(APPEND ARG_NEEDS build/${target})
  endforeach()
  set_property(TEST ${ARG_TESTS} APPEND PROPERTY LABELS suite:${suite} ${topic})
  set_property(TEST ${ARG_TESTS} APPEND PROPERTY FIXTURES_REQUIRED ${ARG_NEEDS})

  get_property(known GLOBAL PROPERTY GRADMILL_FIXTURES)
  list(REMOVE_ITEM ARG_NEEDS "" ${known})
  set_property(GLOBAL APPEND PROPERTY GRADMILL_FIXTURES ${ARG_NEEDS})
  foreach(need IN LISTS ARG_NEEDS)
    if(need MATCHES "^debian/(.+)")
      add_test(NAME setup.${need} COMMAND "${support}/install-packages" ${CMAKE_MATCH_1})
    elseif(need MATCHES "^build/(.+)")
      add_test(NAME setup.${need} COMMAND "${CMAKE_COMMAND}" --build "${PROJECT_BINARY_DIR}" --target ${CMAKE_MATCH_1})
    else()
      add_test(NAME setup.${need} COMMAND ${setup_${need}})
    endif()
    set_tests_properties(setup.${need} PROPERTIES FIXTURES_SETUP ${need} LABELS setup RUN_SERIAL ON COST 1000 TIMEOUT 3600)
  endforeach()
endfunction()
