gradmill_test(coordinator_adapter_test unit
  SOURCES ../access/access_list_test.cc ../access/accounts_test.cc ../service/memory_store.cc
          checking_processor_test.cc node_connection_test.cc roles_test.cc thrift_node_link_test.cc
  LINK gradmill_coordinator gradmill_node gradmill_test_certificates)
target_compile_definitions(coordinator_adapter_test
  PRIVATE GRADMILL_IDL="${PROJECT_SOURCE_DIR}/thrift")
