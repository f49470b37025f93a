gradmill_sources(gradmill_engine
  SOURCES outlier_rows.cc measurement.cc roc_auc.cc scores.cc trained_model.cc validation_rows.cc)
