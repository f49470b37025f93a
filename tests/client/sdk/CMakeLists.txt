gradmill_library_test(
  SOURCES coordinator_client_test.cc file_transfer_test.cc thrift_channel_test.cc)
