// Thrift's strict binary protocol, hardened against malformed input.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include <thrift/TApplicationException.h>
#include <thrift/TConfiguration.h>
#include <thrift/protocol/TBinaryProtocol.h>
#include <thrift/transport/TBufferTransports.h>

namespace gradmill::rpc {

/// Returns a Thrift configuration with gradmill's limits on message size, frame size and nesting.
[[nodiscard]] std::shared_ptr<apache::thrift::TConfiguration> make_configuration();

/// Sends `exception` as the response to the current call. Any Thrift client can decode it.
void send_exception(apache::thrift::protocol::TProtocol& out,
                    const apache::thrift::TApplicationException& exception);

/// The base of Protocol. Knowing the transport's type, Thrift copies each field to or from the
/// buffer without a virtual call.
class BufferProtocol
    : public apache::thrift::protocol::TBinaryProtocolT<apache::thrift::transport::TBufferBase> {
 protected:
  /// TVirtualProtocol passes on the TBufferBase of Protocol's constructor as a TTransport.
  explicit BufferProtocol(const std::shared_ptr<apache::thrift::transport::TTransport>& transport)
      : TBinaryProtocolT(
            std::static_pointer_cast<apache::thrift::transport::TBufferBase>(transport)) {}
};

/// A strict TBinaryProtocol with additional validation, used by both servers and clients.
///
/// It rejects invalid type codes (converting them to an enum is undefined behaviour), responses
/// with the wrong sequence number, and strings or containers larger than their frame (which Thrift
/// would allocate before noticing). Throws TProtocolException, or TTransportException(END_OF_FILE)
/// for a size that exceeds the frame. Not thread-safe.
class Protocol final : public apache::thrift::protocol::TVirtualProtocol<Protocol, BufferProtocol> {
 public:
  explicit Protocol(const std::shared_ptr<apache::thrift::transport::TBufferBase>& transport);

  // These methods hide the base class's non-virtual ones; Thrift dispatches to them through CRTP.
  std::uint32_t readMessageBegin(std::string& name,
                                 apache::thrift::protocol::TMessageType& type,
                                 std::int32_t& sequence);
  std::uint32_t readFieldBegin(std::string& name,
                               apache::thrift::protocol::TType& type,
                               std::int16_t& id);
  std::uint32_t readMapBegin(apache::thrift::protocol::TType& key,
                             apache::thrift::protocol::TType& value,
                             std::uint32_t& size);
  std::uint32_t readListBegin(apache::thrift::protocol::TType& element, std::uint32_t& size);
  std::uint32_t readSetBegin(apache::thrift::protocol::TType& element, std::uint32_t& size);
  std::uint32_t readString(std::string& text);
  std::uint32_t readBinary(std::string& bytes) { return readString(bytes); }

 private:
  std::uint32_t read_type(apache::thrift::protocol::TType& type);
  // Reads an element count and checks that the frame has at least one byte for each element.
  std::uint32_t read_size(std::uint32_t& size, std::int32_t size_max);
};

}  // namespace gradmill::rpc
