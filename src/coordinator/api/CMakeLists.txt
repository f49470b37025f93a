# Embeds the web UI from scripts/build-page, the schemas that the IDL cannot express, and the sample table.
set(files app.css app.js docs.html docs.js icon.svg index.html swagger-ui.css swagger-ui.js)
list(TRANSFORM files PREPEND "${PROJECT_SOURCE_DIR}/web/dist/")
list(APPEND files "${CMAKE_CURRENT_SOURCE_DIR}/schemas.json" "${PROJECT_SOURCE_DIR}/data/penguins/penguins.csv")
set(EMBEDDED_FILES)
foreach(file IN LISTS files)
  cmake_path(GET file FILENAME name)
  string(MAKE_C_IDENTIFIER "${name}" symbol)
  string(APPEND EMBEDDED_FILES " \\\n  FILE(${symbol}, \"${name}\", \"${file}\")")
endforeach()
configure_file(embedded.cc.in embedded.cc @ONLY)
set_source_files_properties("${CMAKE_CURRENT_BINARY_DIR}/embedded.cc" PROPERTIES OBJECT_DEPENDS "${files}")
add_library(gradmill_page STATIC "${CMAKE_CURRENT_BINARY_DIR}/embedded.cc")
target_link_libraries(gradmill_page PRIVATE gradmill_options)
set_target_properties(gradmill_page PROPERTIES CXX_COMPILER_LAUNCHER "")  # ccache does not see the embedded files.

gradmill_sources(gradmill_coordinator_serving
  SOURCES gate.cc inference_request.cc json_body.cc json_rows.cc route.cc site.cc tensor_rows.cc
          routes/open_inference.cc routes/predictions.cc)
gradmill_sources(gradmill_coordinator_api
  SOURCES backbones.cc item_rows.cc job_submission.cc model_data.cc openapi.cc preparations.cc stored_items.cc
          table_models.cc training.cc uploads.cc live/event_feed.cc live/metrics.cc live/timeline.cc routes/credentials.cc
          routes/data.cc routes/evaluation.cc routes/files.cc routes/job_items.cc routes/job_table.cc routes/jobs.cc
          routes/models.cc routes/monitoring.cc routes/nodes.cc routes/page.cc routes/pretrained.cc routes/users.cc
          option_fields.cc
  LINK gradmill_page PkgConfig::Prometheus)
