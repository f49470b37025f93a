# The interpreter with which the programs of this build directory start workers and the importer.
configure_file(gradmill-python.in "${PROJECT_BINARY_DIR}/bin/gradmill-python" @ONLY)

set(environment "PYTHONPATH=${PROJECT_BINARY_DIR}/python" "GRADMILL_BIN=${PROJECT_BINARY_DIR}/bin"
                PYTHONDONTWRITEBYTECODE=1 OPENBLAS_NUM_THREADS=1)
function(gradmill_pytest name timeout)
  add_test(NAME python.${name} WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}" COMMAND "${python}" -m pytest --quiet ${ARGN})
  set_tests_properties(python.${name} PROPERTIES LABELS python COST 20 TIMEOUT ${timeout} ENVIRONMENT "${environment}")
endfunction()

# One CTest test per file, so that the files run in parallel. Short files share a process, because importing
# pandas and scikit-learn is much of their cost.
function(gradmill_pytest_group name)
  list(TRANSFORM ARGN REPLACE "^(.+)$" "${CMAKE_CURRENT_SOURCE_DIR}/test_\\1.py")
  gradmill_pytest(${name} 900 -m "not slow" ${ARGN})
  set(short_files ${short_files} ${ARGN} PARENT_SCOPE)
endfunction()
gradmill_pytest_group(commands bit_depth batching finetune_input importer intervals leaderboard login model_names
                      ordinary_files prediction_cli progress reference runs safeguards serve storage story tables totals)
gradmill_pytest_group(results auto evaluate examples explain metrics validation_cli)
gradmill_pytest_group(inputs ambiguity cell_meaning csv_formulas idx_images interfaces items notations
                      row_independence stored_training text_columns wide_input)
file(GLOB files CONFIGURE_DEPENDS test_*.py)
list(FILTER files EXCLUDE REGEX "test_real_models[.]py$")
foreach(file IN LISTS files)
  cmake_path(GET file STEM name)
  if(NOT file IN_LIST short_files)
    gradmill_pytest(${name} 900 -m "not slow" "${file}")
  endif()
endforeach()
gradmill_pytest(slow 1800 -m slow ${files})
# python.test_mlp covers the same estimators in the standard suite.
gradmill_suite(integrations slow NEEDS peers TESTS python.slow python.test_mlp_upstream)

gradmill_pytest(test_real_models 2400 python/tests/test_real_models.py)
gradmill_suite(integrations real-models NEEDS peers TESTS python.test_real_models)

gradmill_pytest(finetune 2400 python/tests/finetune/jobs.py)
gradmill_suite(integrations finetune NEEDS debian/dataset-fashion-mnist peers TESTS python.finetune)

gradmill_pytest(spark_ray 1200 python/tests/spark_ray/guide.py)
gradmill_suite(integrations spark-ray NEEDS debian/default-jre-headless debian/iproute2 spark-ray TESTS python.spark_ray)

add_test(NAME python.heic COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/heic.sh")
gradmill_suite(integrations extras TESTS python.heic)

add_test(NAME python.extras WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}"
         COMMAND python/tests/wheel/with_wheel.sh "${PROJECT_BINARY_DIR}" "${python}" -B -m pytest python/tests/wheel/extras.py)
set_tests_properties(python.extras PROPERTIES TIMEOUT 2400)
gradmill_suite(integrations extras TESTS python.extras)
