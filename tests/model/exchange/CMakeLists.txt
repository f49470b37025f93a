gradmill_test(exchange_test unit
  SOURCES model_format_test.cc onnx_file_test.cc
  LINK gradmill_engine onnx)

# Third-party readers run only in the release configuration, because they are not instrumented.
if(GRADMILL_TESTS STREQUAL "all" AND configuration STREQUAL "release")
  # Debian's package of one OpenCV module has no CMake package.
  find_path(OPENCV_INCLUDE_DIR opencv2/dnn.hpp PATH_SUFFIXES opencv4 REQUIRED)
  find_library(OPENCV_CORE_LIBRARY opencv_core REQUIRED)
  find_library(OPENCV_DNN_LIBRARY opencv_dnn REQUIRED)
  gradmill_test(other_readers_test formats
    SOURCES other_readers_test.cc
    LINK gradmill_engine "${OPENCV_DNN_LIBRARY}" "${OPENCV_CORE_LIBRARY}")
  target_include_directories(other_readers_test SYSTEM PRIVATE "${OPENCV_INCLUDE_DIR}")
  target_compile_definitions(other_readers_test PRIVATE GRADMILL_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

  gradmill_test(onnx_runtime_test formats SOURCES onnx_runtime_test.cc LINK gradmill_engine onnx)
  target_compile_definitions(onnx_runtime_test PRIVATE GRADMILL_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
endif()
