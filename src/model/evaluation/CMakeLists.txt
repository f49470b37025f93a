gradmill_sources(gradmill_model_files
  SOURCES measurement.cc trained_model.cc trained_members.cc
          difficulty.cc leaderboard.cc interval_calibration.cc prediction_intervals.cc validation_rows.cc plots.cc)
