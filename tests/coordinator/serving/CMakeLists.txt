gradmill_test(serving_test unit
  SOURCES batch_queue_test.cc node_pool_test.cc remote_predictor_test.cc
  LINK gradmill_coordinator)
