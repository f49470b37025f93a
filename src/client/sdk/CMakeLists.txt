gradmill_library(
  USES api net
  LINK gradmill_wire_types
  COLD adapter/thrift_channel.cc api/client.cc api/client_prediction.cc api/client_training.cc api/remote_job.cc
       api/session.cc files/catalog.cc files/chunk_plan.cc files/cluster_training.cc files/download.cc
       files/input_download.cc files/local_file.cc files/model_argument.cc files/model_download.cc files/upload.cc
       link/cluster_buckets.cc link/cluster_model.cc link/coordinator_client.cc link/failover_channel.cc link/lookups.cc
       link/promotion.cc link/retry_timer.cc login/login.cc login/own_cluster.cc)
