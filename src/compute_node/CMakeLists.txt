gradmill_library(
  USES base/program blob pipeline net
  LINK gradmill_wire_types PkgConfig::Thrift
  WARM composition.cc adapter/node_certificate.cc adapter/node_handler.cc adapter/thrift_join_link.cc
       command_line/command_line.cc membership/join_plan.cc membership/joiner.cc worker/blob_transfer.cc
       worker/cluster_fence.cc worker/decision_log.cc worker/load_simulation.cc worker/model_cache.cc
       worker/staged_task.cc worker/thread_group.cc worker/usage_meter.cc worker/worker.cc)
gradmill_program(compute_node gradmill_compute_node)
