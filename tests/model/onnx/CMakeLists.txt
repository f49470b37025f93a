gradmill_library_test(
  SOURCES onnx_file_test.cc
  LINK ONNX::onnx)

# Third-party readers run only in the release configuration, because they are not instrumented.
if(NOT configuration STREQUAL "release")
  return()
endif()

# gradmill_reader_test(NAME READER): the tests in NAME_test.cc, which run the installed READER.
function(gradmill_reader_test name reader)
  gradmill_test_program(${name}_test SOURCES ${name}_test.cc LINK gradmill_model_onnx ONNX::onnx)
  add_test(NAME release.${name} COMMAND ${name}_test --gtest_brief=1)
  gradmill_suite(integrations formats NEEDS ${reader} TESTS release.${name} TARGETS ${name}_test)
endfunction()

gradmill_reader_test(onnx_runtime onnxruntime)
gradmill_reader_test(other_readers opencv)
