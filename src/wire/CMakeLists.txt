gradmill_sources(gradmill_common_wire
  SOURCES description.cc diagnostic_convert.cc fault_convert.cc file_convert.cc garbage_convert.cc hello.cc job_convert.cc node_address.cc json.cc
          node_convert.cc prediction_convert.cc promotion_convert.cc scheduling_convert.cc status_convert.cc
          input_convert.cc leaderboard_convert.cc schema_convert.cc task_convert.cc wire_convert.cc)
