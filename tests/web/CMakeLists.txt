# The HTTP API of real processes, by clients that others wrote. Each class of a file is a ctest.
set(files api clients enrollment evaluation files hostile monitoring pretrained privacy users)
# In the standard suite, HostileBytes covers ConnectionChurn, and Users covers SignInFlood.
set(slow_classes ConnectionChurn|Downloads|SignInFlood|Submissions)
if(only_threads)
  set(files crowd)
elseif(NOT GRADMILL_SANITIZE)
  set(load_tests crowd neighbours schemathesis thousands)
  list(APPEND files serve triton up ${load_tests})
endif()
foreach(name IN LISTS files)
  set(file "${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${file}")
  file(STRINGS "${file}" classes REGEX "^class .*Case\\):")
  list(TRANSFORM classes REPLACE "^class ([A-Za-z]+).*" "\\1")
  foreach(class IN LISTS classes)
    add_test(NAME ${configuration}.web.${class} COMMAND ${python} -B -m unittest ${name}_test.${class}
             WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
    set_tests_properties(${configuration}.web.${class} PROPERTIES LABELS web COST 10 TIMEOUT 600
                         ENVIRONMENT "GRADMILL_BIN=${PROJECT_BINARY_DIR}/bin;GRADMILL_SANITIZE=${GRADMILL_SANITIZE}")
    if(name IN_LIST load_tests)
      gradmill_suite(faults load TESTS ${configuration}.web.${class})
    elseif(class MATCHES "^(${slow_classes})")
      gradmill_suite(faults slow TESTS ${configuration}.web.${class})
    endif()
  endforeach()
endforeach()
if(thousands IN_LIST files)  # Its thousands of commits and those of other tests would hold each other up.
  set_tests_properties(${configuration}.web.Thousands PROPERTIES RUN_SERIAL ON)
endif()

if(configuration STREQUAL "release")
  add_test(NAME release.web.promtool COMMAND ${python} -B -m unittest clients_test.Prometheus
           WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
  set_tests_properties(release.web.promtool PROPERTIES TIMEOUT 600 ENVIRONMENT "GRADMILL_BIN=${PROJECT_BINARY_DIR}/bin")
  gradmill_suite(integrations prometheus NEEDS promtool TESTS release.web.promtool)

  add_test(NAME page.browser COMMAND node "${PROJECT_SOURCE_DIR}/web/tests/browser_test.js")
  add_test(NAME page.serve COMMAND node "${PROJECT_SOURCE_DIR}/web/tests/serve_test.js")
  add_test(NAME page.join COMMAND node "${PROJECT_SOURCE_DIR}/web/tests/join_test.js")
  add_test(NAME page.pretrained COMMAND node "${PROJECT_SOURCE_DIR}/web/tests/pretrained_test.js")
  add_test(NAME page.story COMMAND node "${PROJECT_SOURCE_DIR}/web/tests/story_test.js")
  add_test(NAME page.workflow COMMAND node "${PROJECT_SOURCE_DIR}/web/tests/workflow_test.js")
  add_test(NAME page.notebook COMMAND node "${PROJECT_SOURCE_DIR}/web/tests/notebook_test.js")
  set_tests_properties(page.notebook PROPERTIES
                       ENVIRONMENT "GRADMILL_PYTHON=${python};PYTHONPATH=${PROJECT_BINARY_DIR}/python;PYTHONDONTWRITEBYTECODE=1")
  set_tests_properties(page.join page.notebook page.serve page.pretrained page.story page.workflow
                       PROPERTIES LABELS web COST 10 TIMEOUT 300)
  # It keeps two processors busy by itself.
  set_tests_properties(page.browser PROPERTIES LABELS web RUN_SERIAL ON TIMEOUT 600)
  gradmill_suite(integrations browser NEEDS debian/chromium debian/fonts-inter
                 TESTS page.browser page.join page.notebook page.serve page.pretrained page.story page.workflow)
endif()
