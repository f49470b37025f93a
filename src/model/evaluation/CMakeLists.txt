gradmill_sources(gradmill_model_files
  SOURCES class_curves.cc outlier_rows.cc measurement.cc roc_auc.cc scores.cc trained_model.cc trained_network.cc
          prediction_intervals.cc validation_rows.cc)
