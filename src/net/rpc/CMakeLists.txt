gradmill_sources(gradmill_common_wire
  SOURCES blob_transfer.cc client_channel.cc connect.cc framed_transport.cc guarded_processor.cc interrupt.cc
          listener.cc local_peer.cc process_setup.cc protocol.cc resolver.cc server.cc socket.cc source_address.cc stream.cc
          openssl.cc tls.cc tls_credentials.cc tls_stream.cc
  LINK OpenSSL::SSL PkgConfig::Thrift spdlog::spdlog)
