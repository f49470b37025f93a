gradmill_library(
  USES table protocol
  LINK gradmill_wire_types PkgConfig::Thrift
  HOT description.cc diagnostic_convert.cc fault_convert.cc file_convert.cc garbage_convert.cc hello.cc input_convert.cc
      job_convert.cc json.cc leaderboard_convert.cc node_address.cc node_convert.cc prediction_convert.cc
      promotion_convert.cc scheduling_convert.cc schema_convert.cc status_convert.cc task_convert.cc wire_convert.cc)
