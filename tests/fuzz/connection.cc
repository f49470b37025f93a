#include "fuzz/connection.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <memory>
#include <span>

#include <sys/socket.h>
#include <thrift/protocol/TBinaryProtocol.h>
#include <thrift/transport/TBufferTransports.h>
#include <wire/NodeService.h>
#include <wire/common_constants.h>

#include "base/descriptor.h"
#include "fuzz/target.h"
#include "net/rpc/framed_transport.h"
#include "net/rpc/guarded_processor.h"
#include "net/rpc/protocol.h"
#include "net/rpc/socket.h"
#include "net/rpc/tls_stream.h"

namespace gradmill::fuzz {
namespace {

using apache::thrift::protocol::TBinaryProtocol;
using apache::thrift::protocol::TMessageType;
using apache::thrift::protocol::TType;
using apache::thrift::transport::TMemoryBuffer;

// The two ends of a connection.
struct Pipe {
  Pipe() {
    std::array<int, 2> fds{};
    const int type = SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC;
    GRADMILL_CHECK(::socketpair(AF_UNIX, type, 0, fds.data()) == 0);
    client = Descriptor(fds[0]);
    server = Descriptor(fds[1]);
  }
  Descriptor client;
  Descriptor server;
};

void append_frame(std::string& stream, std::string_view message) {
  for (const int shift : {24, 16, 8, 0}) {
    stream += static_cast<char>(message.size() >> static_cast<unsigned>(shift) & 0xffU);
  }
  stream += message;
}

/// Both services have the same first call.
std::string hello() {
  const auto buffer = std::make_shared<TMemoryBuffer>();
  wire::NodeServiceClient client(std::make_shared<TBinaryProtocol>(buffer));
  wire::HelloRequest request;
  request.protocol_version = wire::g_common_constants.PROTOCOL_VERSION;
  client.send_hello(request);
  return buffer->getBufferAsString();
}

/// Sets the field `id`, an i32, to 0 or 1 wherever it seems to be.
void cut_field(std::string& stream, char id) {
  const std::string field = {'\x08', '\0', id};
  for (std::size_t at = stream.find(field); at != std::string::npos; at = stream.find(field, at)) {
    at += field.size();
    if (stream.size() - at >= 4) {
      stream.replace(at, 3, 3, '\0');
      stream[at + 3] = static_cast<char>(stream[at + 3] & 1);
    }
  }
}

/// Shortens long polls, which would slow down fuzzing.
void cut_waits(std::string& stream) {
  struct Wait {
    std::string_view method;
    char field;
  };
  static constexpr std::array<Wait, 7> kWaits = {{{"followJob", 3},
                                                  {"followJob", 6},
                                                  {"controlJob", 3},
                                                  {"jobLogs", 3},
                                                  {"removeNode", 3},
                                                  {"runTask", 9},
                                                  {"pollTask", 3}}};
  for (const Wait& wait : kWaits) {
    if (stream.find(wait.method) != std::string::npos) {
      cut_field(stream, wait.field);
    }
  }
}

/// Returns the byte stream that an input stands for.
std::string stream_of(std::string_view input) {
  static const std::string greeting = hello();
  const std::uint8_t choice = take_byte(input);
  std::string stream;
  if ((choice & 1U) == 0) {
    append_frame(stream, greeting);
  }
  if ((choice & 2U) != 0) {
    stream += input;
  } else {
    for (std::size_t end = input.find(kBetweenMessages); end != std::string_view::npos;
         end = input.find(kBetweenMessages)) {
      append_frame(stream, input.substr(0, end));
      input.remove_prefix(end + kBetweenMessages.size());
    }
    append_frame(stream, input);
  }
  cut_waits(stream);
  return stream;
}

/// Reads the bytes that are available.
void receive(const Descriptor& client, std::string& bytes) {
  std::array<char, 4096> chunk{};
  for (;;) {
    const auto got = ::recv(client.get(), chunk.data(), chunk.size(), 0);
    if (got <= 0) {
      return;
    }
    bytes.append(chunk.data(), static_cast<std::size_t>(got));
  }
}

/// Reads a struct and returns whether it has field 0, the return value of a call.
bool read_result(TBinaryProtocol& protocol) {
  bool is_success = false;
  std::string name;
  protocol.readStructBegin(name);
  for (;;) {
    TType type{};
    std::int16_t id = 0;
    protocol.readFieldBegin(name, type, id);
    if (type == apache::thrift::protocol::T_STOP) {
      return is_success;
    }
    is_success = is_success || id == 0;
    protocol.skip(type);
  }
}

/// Parses `bytes`, which must consist of complete response frames.
std::vector<DecodedReply> read_responses(std::string_view bytes) {
  // A TLS handshake is rejected with this record instead of a frame.
  const auto alert = rpc::encode_alert(rpc::TlsAlert::kNoTls);
  std::vector<DecodedReply> responses;
  while (!bytes.empty() && !std::ranges::equal(bytes, alert)) {
    GRADMILL_CHECK(bytes.size() >= 4);
    std::uint32_t length = 0;
    for (const char c : bytes.substr(0, 4)) {
      length = length << 8U | static_cast<std::uint8_t>(c);
    }
    bytes.remove_prefix(4);
    GRADMILL_CHECK(length <= bytes.size());
    std::string message(bytes.substr(0, length));
    bytes.remove_prefix(length);
    const auto buffer = std::make_shared<TMemoryBuffer>(
        reinterpret_cast<std::uint8_t*>(message.data()), length, TMemoryBuffer::OBSERVE);
    TBinaryProtocol protocol(buffer);  // gradmill's protocol rejects unsolicited responses.
    DecodedReply& answer = responses.emplace_back();
    TMessageType type{};
    std::int32_t sequence = 0;
    protocol.readMessageBegin(answer.method, type, sequence);
    const bool has_fields = read_result(protocol);
    GRADMILL_CHECK(type == apache::thrift::protocol::T_REPLY ||
                   type == apache::thrift::protocol::T_EXCEPTION);
    GRADMILL_CHECK(buffer->available_read() == 0);
    answer.is_success = type == apache::thrift::protocol::T_REPLY && has_fields;
  }
  return responses;
}

}  // namespace

std::vector<DecodedReply> serve(apache::thrift::TProcessorFactory& handlers,
                                std::string_view input) {
  static const auto never = std::make_shared<rpc::Interrupt>();
  Pipe pipe;
  const std::string stream = stream_of(input);
  // The buffer holds more than libFuzzer's longest inputs.
  GRADMILL_CHECK(::send(pipe.client.get(), stream.data(), stream.size(), MSG_NOSIGNAL) ==
                 static_cast<ssize_t>(stream.size()));
  GRADMILL_CHECK(::shutdown(pipe.client.get(), SHUT_WR) == 0);

  const auto socket = std::make_shared<rpc::Socket>(
      std::make_unique<rpc::PlainStream>(std::move(pipe.server)), "fuzz");
  const rpc::ConnectionLimits bounds{.drain = never, .abort = never};
  const auto protocol =
      std::make_shared<rpc::Protocol>(std::make_shared<rpc::FramedTransport>(socket, bounds));
  rpc::GuardedProcessor processor(handlers.getProcessor({protocol, protocol, socket}), {});
  std::string responses;
  try {
    while (processor.process(protocol, protocol, nullptr)) {
      receive(pipe.client, responses);
    }
  } catch (const apache::thrift::TException&) {  // The connection ends.
  }
  receive(pipe.client, responses);
  return read_responses(responses);
}

}  // namespace gradmill::fuzz
