gradmill_library(
  USES coordinator/service
  LINK gradmill_wire_types
  HOT batch_queue.cc batch_sender.cc batcher.cc node_pool.cc registered_models.cc remote_predictor.cc)
