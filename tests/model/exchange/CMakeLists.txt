gradmill_test(exchange_test unit
  SOURCES model_format_test.cc ../onnx/onnx_file_test.cc
  LINK gradmill_pipeline onnx)

# Third-party readers run only in the release configuration, because they are not instrumented.
if(NOT configuration STREQUAL "release")
  return()
endif()

# gradmill_reader_test(NAME LIBRARY…): the tests in NAME_test.cc.
function(gradmill_reader_test name)
  gradmill_test_program(${name}_test SOURCES ${name}_test.cc LINK gradmill_pipeline ${ARGN})
  target_compile_definitions(${name}_test PRIVATE GRADMILL_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
  add_test(NAME release.${name} COMMAND ${name}_test --gtest_brief=1)
  gradmill_suite(formats TESTS release.${name} TARGETS ${name}_test)
endfunction()

gradmill_reader_test(onnx_runtime onnx)
# Debian's package of one OpenCV module has no CMake package. Only this suite needs it, so it may be missing now.
gradmill_reader_test(other_readers opencv_dnn opencv_core)
target_compile_options(other_readers_test PRIVATE "SHELL:-isystem /usr/include/opencv4")
