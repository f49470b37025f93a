gradmill_test(rpc_test unit
  SOURCES blob_transfer_test.cc call_faults_test.cc call_test.cc connection_test.cc framed_transport_test.cc
          hostile_answer_test.cc hostile_bytes_test.cc protocol_test.cc resolver_test.cc room_test.cc
          scarce_resources_test.cc server_test.cc spin_test.cc support.cc tls_credentials_test.cc tls_test.cc
          ../http/incoming_body_test.cc ../http/outgoing_body_test.cc
  LINK gradmill_common gradmill_http gradmill_test_certificates gradmill_wire_types)
