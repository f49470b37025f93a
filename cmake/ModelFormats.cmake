# Dependencies of zip archives and of ONNX export. libzip is found with pkg-config because Debian's
# CMake package also requires the libzip tools. libonnx is available only as a shared library, so
# programs link just the generated protobuf messages (onnx_proto); only tests link the model checker
# (onnx).
find_package(PkgConfig REQUIRED)
pkg_check_modules(Libzip REQUIRED IMPORTED_TARGET libzip)
find_package(Protobuf CONFIG QUIET)
set(has_protobuf_package ${Protobuf_FOUND})
if(NOT TARGET protobuf::libprotobuf)  # Debian has no CMake package, and CMake's own module would require protoc.
  find_library(PROTOBUF_LIBRARY protobuf REQUIRED)
  add_library(protobuf::libprotobuf SHARED IMPORTED)
  set_target_properties(protobuf::libprotobuf PROPERTIES IMPORTED_LOCATION "${PROTOBUF_LIBRARY}")
endif()
find_package(ONNX REQUIRED)
if(NOT TARGET onnx_proto)  # Newer releases export their targets in a namespace.
  add_library(onnx ALIAS ONNX::onnx)
  add_library(onnx_proto ALIAS ONNX::onnx_proto)
endif()
