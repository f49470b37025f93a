gradmill_test(rpc_test unit
  SOURCES blob_transfer_test.cc call_faults_test.cc call_test.cc connection_test.cc framed_transport_test.cc
          malformed_response_test.cc malformed_request_test.cc protocol_test.cc resolver_test.cc capacity_test.cc
          resource_exhaustion_test.cc server_test.cc socket_test.cc spin_wait_test.cc support.cc
          tls_credentials_test.cc tls_test.cc ../http/incoming_body_test.cc ../http/outgoing_body_test.cc
  LINK gradmill_common gradmill_http gradmill_test_certificates gradmill_wire_types)
