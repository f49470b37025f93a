gradmill_library(gradmill_evaluation
  SOURCES measurement.cc scores.cc trained_model.cc validation_rows.cc
  LINK gradmill_formats gradmill_protocol nlohmann_json::nlohmann_json)
