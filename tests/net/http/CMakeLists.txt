gradmill_library_test(
  SOURCES incoming_body_test.cc outgoing_body_test.cc ../rpc/support.cc
  LINK gradmill_test_certificates)
