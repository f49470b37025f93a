gradmill_library(
  USES wire
  LINK gradmill_wire_types OpenSSL::Crypto OpenSSL::SSL PkgConfig::Thrift spdlog::spdlog
  HOT faults/corruption.cc faults/fault_injector.cc rpc/blob_transfer.cc rpc/client_channel.cc rpc/connect.cc
      rpc/framed_transport.cc rpc/guarded_processor.cc rpc/interrupt.cc rpc/listener.cc rpc/local_peer.cc rpc/openssl.cc
      rpc/process_setup.cc rpc/protocol.cc rpc/resolver.cc rpc/server.cc rpc/socket.cc rpc/source_address.cc
      rpc/stream.cc rpc/tls.cc rpc/tls_credentials.cc rpc/tls_stream.cc
  COLD pki/certificates.cc pki/enrollment.cc pki/join_token.cc pki/saved_credentials.cc)
