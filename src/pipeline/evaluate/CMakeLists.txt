gradmill_library(
  USES pipeline
  WARM bootstrap.cc comparison.cc model_changes.cc promotion.cc report.cc)

set(REPORT_PAGE "${PROJECT_SOURCE_DIR}/web/dist/report.html")
file(SHA256 "${REPORT_PAGE}" REPORT_PAGE_SHA256)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${REPORT_PAGE}")
configure_file(report_html.cc.in report_html.cc @ONLY)
target_sources(gradmill_pipeline_evaluate PRIVATE "${CMAKE_CURRENT_BINARY_DIR}/report_html.cc")
