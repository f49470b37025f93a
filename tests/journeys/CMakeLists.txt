# README.md describes these tests.
function(gradmill_journey name)
  add_test(NAME journeys.${name} WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}" COMMAND "${python}" -B -m pytest --quiet ${ARGN})
endfunction()

if(GRADMILL_PYTHON)
  gradmill_journey(standard standard_test.py)
  set_tests_properties(journeys.standard PROPERTIES LABELS python COST 20 TIMEOUT 600 ENVIRONMENT
                       "PYTHONPATH=${PROJECT_BINARY_DIR}/python;GRADMILL_BIN=${PROJECT_BINARY_DIR}/bin;PYTHONDONTWRITEBYTECODE=1")
endif()

# One CTest test per page and per kind of model, so that they run in parallel.
file(GLOB guides CONFIGURE_DEPENDS RELATIVE "${PROJECT_SOURCE_DIR}" "${PROJECT_SOURCE_DIR}/docs/how-to/*.md")
foreach(page IN ITEMS README.md docs/tutorial.md ${guides})
  cmake_path(GET page STEM name)
  gradmill_journey(page.${name} "documentation_test.py::test_page[${page}]")
  set_tests_properties(journeys.page.${name} PROPERTIES SKIP_REGULAR_EXPRESSION "\n1 skipped in ")
endforeach()
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS training_test.py)
file(STRINGS training_test.py kinds REGEX "^    \"[a-z-]+\": Kind")
list(TRANSFORM kinds REPLACE "^    \"([a-z-]+)\".*" "\\1")
foreach(kind IN LISTS kinds)
  gradmill_journey(kind.${kind} "training_test.py::test_kind[${kind}]")
endforeach()
gradmill_journey(kind.mlp training_test.py::test_mlp_estimators)
gradmill_journey(notebooks documentation_test.py::test_notebook)
add_test(NAME journeys.browser COMMAND node "${PROJECT_SOURCE_DIR}/web/tests/journeys_test.js")

set(cache "${CMAKE_CURRENT_BINARY_DIR}/cache")
get_directory_property(journeys TESTS)
list(REMOVE_ITEM journeys journeys.standard)
set_tests_properties(${journeys} PROPERTIES TIMEOUT 1800 ENVIRONMENT "JOURNEYS_CACHE=${cache}" FIXTURES_REQUIRED journeys_cache)
set_property(TEST journeys.browser APPEND PROPERTY ENVIRONMENT "GRADMILL_BIN=${PROJECT_SOURCE_DIR}/build/journeys/bin")
set_tests_properties(journeys.browser journeys.page.README journeys.page.pretrained journeys.kind.fine-tuning
                     PROPERTIES COST 100)
add_test(NAME journeys.empty_cache COMMAND sh -c "rm -rf \"$0\" && mkdir \"$0\"" "${cache}")
set_tests_properties(journeys.empty_cache PROPERTIES FIXTURES_SETUP journeys_cache)
gradmill_suite(journeys journeys
               NEEDS root debian/chromium debian/dataset-fashion-mnist debian/fonts-inter debian/iproute2 debian/slirp4netns
                     installation promtool seaweedfs
               TESTS ${journeys} journeys.empty_cache)
