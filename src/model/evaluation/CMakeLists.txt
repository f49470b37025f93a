gradmill_sources(gradmill_model
  SOURCES outlier_rows.cc measurement.cc roc_auc.cc scores.cc trained_model.cc trained_network.cc
          validation_rows.cc)
