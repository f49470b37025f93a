gradmill_library_test(
  SOURCES faults/corruption_test.cc faults/fault_injector_test.cc rpc/blob_transfer_test.cc rpc/call_faults_test.cc
          rpc/call_test.cc rpc/capacity_test.cc rpc/connection_test.cc rpc/framed_transport_test.cc
          rpc/malformed_request_test.cc rpc/malformed_response_test.cc rpc/protocol_test.cc rpc/resolver_test.cc
          rpc/resource_exhaustion_test.cc rpc/server_test.cc rpc/socket_test.cc rpc/spin_wait_test.cc
          rpc/tls_credentials_test.cc rpc/tls_test.cc rpc/support.cc
  LINK gradmill_test_certificates)
