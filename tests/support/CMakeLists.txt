add_library(gradmill_test_paths STATIC paths.cc)
target_include_directories(gradmill_test_paths PUBLIC "${PROJECT_SOURCE_DIR}/tests")
target_compile_definitions(gradmill_test_paths PRIVATE
  GRADMILL_SOURCE_DIR="${PROJECT_SOURCE_DIR}" GRADMILL_BUILD_DIR="${PROJECT_BINARY_DIR}")
target_link_libraries(gradmill_test_paths PRIVATE gradmill_options gradmill_warnings)

# A program that links this object has every learner, stage, format and store.
add_library(gradmill_test_composition OBJECT composition.cc)
target_link_libraries(gradmill_test_composition PUBLIC gradmill_api PRIVATE gradmill_warnings)
