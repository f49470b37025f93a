gradmill_library_test(
  SOURCES batch_queue_test.cc node_pool_test.cc remote_predictor_test.cc)
