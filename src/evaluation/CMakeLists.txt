gradmill_sources(gradmill_engine
  SOURCES deciding_rows.cc measurement.cc roc_area.cc scores.cc trained_model.cc validation_rows.cc)
