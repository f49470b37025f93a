// Tests the client against servers that send malformed responses.
#include <future>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "support.h"

namespace gradmill::rpc::test {
namespace {

using testing::EndsWith;
using testing::ThrowsMessage;

// Calls a fake server that reads one request, sends the given bytes and then stays silent.
void call_with_response(const std::string& response, milliseconds deadline = kLongTimeout) {
  RawListener listener;
  const auto script = std::async(std::launch::async, [&] {
    RawPeer peer = listener.accept();
    peer.receive_frame();
    peer.send(response);
    (void)peer.closed_within(kLongTimeout);
  });
  NodeConnection connection(listener.address());
  hello(connection, "echo", deadline);
}

std::string reply_header(const std::string& method, std::uint32_t type) {
  return big_endian(0x80010000u | type, 4) + big_endian(method.size(), 4) + method +
         big_endian(0, 4);
}

// Replaces a response's sequence number, which follows the frame length, version and method name.
std::string with_sequence(std::string response, std::uint32_t sequence) {
  return response.replace(4 + 4 + 4 + std::string("hello").size(), 4, big_endian(sequence, 4));
}

TEST(MalformedResponse, IsRejectedImmediately) {
  const std::string header = reply_header("hello", 2);
  const std::string huge_list =
      std::string("\x0f\0\0", 3) + "\x04" + big_endian(0x7fffffff, 4);  // Elements: double.
  const std::string responses[] = {
      big_endian(0x7fffffff, 4),
      big_endian(0xffffffff, 4),
      big_endian(0, 4),
      big_endian(kFrameBytesMax + 1, 4),
      frame("x"),
      frame(std::string(4'096, '\xee')),
      frame(header),                                                 // Ends early.
      frame(header + std::string(1, '\0')),                          // No result.
      frame(big_endian(0x80010002, 4) + big_endian(0x7fffffff, 4)),  // Endless name.
      frame(header + huge_list),
      frame(header + std::string("\x0c\0\0", 3) + huge_list),
      frame(reply_header("hello", 1) + std::string(1, '\0')),  // A call.
      frame(reply_header("hello", 9) + std::string(1, '\0')),  // No such type.
      hello_response("echo", "other"),
      with_sequence(hello_response("echo"), 1),
      frame(hello_response("echo").substr(4) + "x"),  // Too long a frame.
      frame(hello_response("echo").substr(4, 20)) + frame(hello_response("echo").substr(24)),
  };
  for (const std::string& response : responses) {
    EXPECT_THAT([&] { call_with_response(response); },
                ThrowsMessage<Error>(EndsWith(": sent a malformed response")))
        << testing::PrintToString(response.substr(0, 80));
  }
}

TEST(MalformedResponse, IdentifiesOtherProtocols) {
  const char* const http = ": is an HTTP server; use the RPC port, not the web UI's port";
  for (const auto& [response, what] :
       {std::pair("HTTP/1.1 400 Bad Request\r\n\r\n", http),
        {"<!DOCTYPE HTML>", http},
        {"SSH-2.0-x\r\n", ": is an SSH server"},
        {"\x15\x03\x03\x01",
         ": requires TLS; pass --tls-cert, --tls-key and --tls-ca, or use a token with gradmill "
         "login or gradmill join"}}) {
    // Capture a copy, because clang does not let a lambda capture a structured binding.
    EXPECT_THAT([message = response] { call_with_response(message); },
                ThrowsMessage<UnexpectedServer>(EndsWith(what)));
  }
}

TEST(MalformedResponse, PeerTextIsNotIncludedInErrors) {
  // TApplicationException{1: "boo\n", 2: 6}, in answer to hello.
  const std::string error = std::string("\x0b\0\x01", 3) + big_endian(4, 4) + "boo\n" +
                            std::string("\x08\0\x02", 3) + big_endian(6, 4) + std::string(1, '\0');
  EXPECT_THAT([&] { call_with_response(frame(reply_header("hello", 3) + error)); },
              ThrowsMessage<Error>(EndsWith(": failed to process the request")));
}

TEST(MalformedResponse, TricklingDoesNotExtendDeadline) {
  RawListener listener;
  const auto script = std::async(std::launch::async, [&] {
    RawPeer peer = listener.accept();
    peer.receive_frame();
    for (const char byte : hello_response(std::string(5'000, 'x'))) {
      if (peer.closed_within(milliseconds(5)) || !peer.send({&byte, 1})) {
        break;
      }
    }
  });
  NodeConnection connection(listener.address());
  EXPECT_THAT([&] { hello(connection, "echo", milliseconds(200)); },
              ThrowsMessage<Error>(EndsWith(": no response within 200 ms")));
}

TEST(MalformedResponse, UnsolicitedResponseForcesReconnect) {
  RawListener listener;
  std::promise<void> sent;
  const auto script = std::async(std::launch::async, [&] {
    RawPeer first = listener.accept();
    first.receive_frame();
    first.send(hello_response("first") + hello_response("unasked"));
    sent.set_value();
    RawPeer second = listener.accept();
    second.receive_frame();
    second.send(hello_response("second"));
  });
  NodeConnection connection(listener.address());
  EXPECT_EQ(hello(connection, "echo"), "first");
  sent.get_future().wait();
  EXPECT_EQ(hello(connection, "echo"), "second");
}

}  // namespace
}  // namespace gradmill::rpc::test
