gradmill_sources(gradmill_model_files
  SOURCES latency_cost.cc measurement.cc totals.cc trained_model.cc trained_members.cc training_summary.cc
          difficulty.cc leaderboard.cc interval_calibration.cc prediction_intervals.cc validation_rows.cc plots.cc
          shareable_warning.cc)
