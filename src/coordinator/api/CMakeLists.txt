# Embeds the web UI from scripts/build-page, the schemas that the IDL cannot express, and the sample table.
set(files app.css app.js docs.html docs.js icon.svg index.html swagger-ui.css swagger-ui.js)
list(TRANSFORM files PREPEND "${PROJECT_SOURCE_DIR}/web/dist/")
list(APPEND files "${CMAKE_CURRENT_SOURCE_DIR}/schemas.json" "${PROJECT_SOURCE_DIR}/data/penguins/penguins.csv")
add_custom_command(OUTPUT embedded.cc DEPENDS ${files} embed.cmake VERBATIM
  COMMAND ${CMAKE_COMMAND} "-DFILES=${files}" -DTO=embedded.cc -P "${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake")
add_library(gradmill_page STATIC "${CMAKE_CURRENT_BINARY_DIR}/embedded.cc")
target_link_libraries(gradmill_page PRIVATE gradmill_options)

gradmill_sources(gradmill_coordinator
  SOURCES gate.cc inference_request.cc json_body.cc json_rows.cc
          live/event_feed.cc live/metrics.cc live/timeline.cc route.cc routes/open_inference.cc
          routes/predictions.cc site.cc table_models.cc tensor_rows.cc
          prediction_csv.cc openapi.cc routes/credentials.cc routes/data.cc routes/jobs.cc routes/models.cc routes/monitoring.cc routes/nodes.cc
          routes/files.cc routes/page.cc routes/users.cc uploads.cc
          backbones.cc item_rows.cc job_submission.cc model_data.cc preparations.cc routes/job_items.cc
          routes/evaluation.cc routes/job_table.cc routes/pretrained.cc stored_items.cc
  LINK gradmill_page PkgConfig::Prometheus)
