gradmill_library_test(
  SOURCES checking_processor_test.cc node_connection_test.cc roles_test.cc thrift_node_link_test.cc
          ../service/memory_store.cc
  LINK gradmill_compute_node gradmill_coordinator_store gradmill_test_certificates)
