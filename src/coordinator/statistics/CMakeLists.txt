gradmill_library(
  USES wire coordinator/scheduler
  LINK Boost::headers gradmill_wire_types
  HOT duration_sketch.cc job_recorders.cc model_recorders.cc query_recorder.cc rate_window.cc statistics_report.cc
      task_timer.cc)
