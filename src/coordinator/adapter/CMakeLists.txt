gradmill_library(
  USES coordinator/serving coordinator/access
  LINK gradmill_wire_types PkgConfig::Thrift
  HOT thrift_node_link.cc
  COLD blob_handler.cc checking_processor.cc client_session.cc cluster_handler.cc coordinator_handler.cc
       enrollment_handler.cc file_handler.cc job_handler.cc model_handler.cc user_handler.cc)
