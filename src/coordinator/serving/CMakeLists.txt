gradmill_sources(gradmill_coordinator_serving
  SOURCES batch_queue.cc batch_sender.cc batcher.cc node_pool.cc registered_models.cc remote_predictor.cc)
