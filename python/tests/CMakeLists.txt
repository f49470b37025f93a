# One CTest test per file, so that the files run in parallel.
set(selection)
set(lint_options)
if(NOT GRADMILL_TESTS STREQUAL "all")
  set(selection -m "not slow")
  set(lint_options --no-types)
endif()
set(environment "PYTHONPATH=${PROJECT_BINARY_DIR}/python" "GRADMILL_BIN=${PROJECT_BINARY_DIR}/bin"
                PYTHONDONTWRITEBYTECODE=1 OPENBLAS_NUM_THREADS=1)
file(GLOB files CONFIGURE_DEPENDS test_*.py)
if(NOT GRADMILL_TESTS STREQUAL "all")
  # All of its tests are slow, and pytest fails when it selects none.
  list(FILTER files EXCLUDE REGEX "test_real_models\\.py$")
endif()
foreach(file IN LISTS files)
  cmake_path(GET file STEM name)
  add_test(NAME python.${name} WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}"
           COMMAND "${Python_EXECUTABLE}" -m pytest --quiet ${selection} "${file}")
  set_tests_properties(python.${name} PROPERTIES LABELS python COST 20 TIMEOUT 900 ENVIRONMENT "${environment}")
endforeach()

add_test(NAME python.lint COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/lint.sh" ${lint_options})
set_tests_properties(python.lint PROPERTIES LABELS python COST 20 TIMEOUT 600)
if(GRADMILL_TESTS STREQUAL "all")
  add_test(NAME python.wheel COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/wheel/run.sh" "${PROJECT_BINARY_DIR}")
  set_tests_properties(python.wheel PROPERTIES LABELS python COST 100 TIMEOUT 1800)
endif()
