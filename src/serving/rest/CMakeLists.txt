gradmill_library(
  USES model/onnx pipeline net/http
  LINK gradmill_wire_types PkgConfig::Prometheus PkgConfig::Sodium PkgConfig::Thrift ZLIB::ZLIB
  HOT json_body.cc route.cc router.cc source_check.cc status.cc inference/inference_request.cc
      inference/input_metrics.cc inference/item_rows.cc inference/json_rows.cc inference/open_inference.cc
      inference/predictions.cc inference/request_metrics.cc inference/table_model.cc inference/tensor_rows.cc
  COLD openapi.cc option_fields.cc static_files.cc)

# Embeds the web UI from scripts/build-page, the schemas that the IDL cannot express, and the sample data.
set(files app.css app.js docs.html docs.js icon.svg index.html served.html swagger-ui.css swagger-ui.js)
list(TRANSFORM files PREPEND "${PROJECT_SOURCE_DIR}/web/dist/")
file(GLOB samples "${PROJECT_SOURCE_DIR}/data/letters/*.txt" "${PROJECT_SOURCE_DIR}/data/*/README.md")
list(APPEND samples "${PROJECT_SOURCE_DIR}/data/penguins/penguins.csv")
list(APPEND files "${CMAKE_CURRENT_SOURCE_DIR}/schemas.json" ${samples})
set(EMBEDDED_FILES)
foreach(file IN LISTS files)
  if(file IN_LIST samples)
    file(RELATIVE_PATH name "${PROJECT_SOURCE_DIR}" "${file}")
  else()
    cmake_path(GET file FILENAME name)
  endif()
  string(MAKE_C_IDENTIFIER "${name}" symbol)
  string(APPEND EMBEDDED_FILES " \\\n  FILE(${symbol}, \"${name}\", \"${file}\")")
endforeach()
configure_file(embedded.cc.in embedded.cc @ONLY)
set_source_files_properties("${CMAKE_CURRENT_BINARY_DIR}/embedded.cc" PROPERTIES OBJECT_DEPENDS "${files}")
target_sources(gradmill_serving_rest PRIVATE "${CMAKE_CURRENT_BINARY_DIR}/embedded.cc")
set_target_properties(gradmill_serving_rest PROPERTIES CXX_COMPILER_LAUNCHER "")  # ccache does not see the embedded files.
