// Helpers for the RPC tests: a minimal service, raw sockets and process statistics.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include <thrift/TProcessor.h>

#include "base/descriptor.h"
#include "net/rpc/connect.h"
#include "net/rpc/connection.h"
#include "net/rpc/server.h"
#include "sanitized.h"
#include "wire/NodeService.h"

namespace gradmill::rpc::test {

using std::chrono::milliseconds;
using NodeConnection = Connection<wire::NodeServiceClient>;

inline constexpr milliseconds kShortTimeout{150};
inline constexpr milliseconds kLongTimeout{10'000};
/// For a timeout that must not be what ends an operation: a test that waits for it is aborted.
inline constexpr milliseconds kEndlessTimeout = std::chrono::hours(1);

/// Blocks handlers in pass() until the test calls open().
class Gate {
 public:
  void pass();
  void await_arrivals(int count);
  void open();

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  int arrivals_ = 0;
  bool open_ = false;
};

/// State shared between a test and all handlers of its server.
struct ServiceState {
  Gate gate;
  std::atomic<int> connections = 0;
  std::atomic<int> calls = 0;
};

/// Creates handlers whose behaviour is selected by HelloRequest.program_version: "wait" blocks at
/// the gate; "runtime_error", "int", "bad_alloc" and "declared" throw; "huge" returns an oversized
/// response; and any other value is echoed.
[[nodiscard]] std::shared_ptr<apache::thrift::TProcessorFactory> make_handlers(
    ServiceState& service);

/// Returns options for a server on any free loopback port.
[[nodiscard]] ServerOptions options();
[[nodiscard]] Address address_of(const Server& server);

/// Calls hello with `behaviour` and returns the value that the server echoes.
std::string hello(NodeConnection& connection,
                  const std::string& behaviour,
                  milliseconds deadline = kLongTimeout);
/// Calls hello on a new connection to `server`.
std::string hello(const Server& server, const std::string& behaviour);

/// Polls until `holds()` is true. Returns false if that takes more than ten seconds.
[[nodiscard]] bool eventually(const std::function<bool()>& holds);

/// A TCP socket without any protocol.
class RawPeer {
 public:
  explicit RawPeer(Descriptor fd) : fd_(std::move(fd)) {}
  explicit RawPeer(const Address& address)
      : fd_(connect_to(address, {address.host}, kLongTimeout, nullptr)) {}

  /// Sends all of `bytes`. Returns false if the peer closed the connection.
  bool send(std::string_view bytes);
  /// Sends `part` bytes every 20 ms to simulate a slow network. Returns false like send().
  bool send_slowly(std::string_view bytes, std::size_t part);
  /// Reads `bytes` bytes at 64 KiB per 20 ms. Returns fewer if the peer closes the connection.
  std::string receive_slowly(std::size_t bytes);
  /// Reads one frame including its header. Returns less if the peer closes the connection.
  std::string receive_frame();
  /// Discards input and returns whether the peer closes the connection within `timeout`.
  [[nodiscard]] bool closed_within(milliseconds timeout);
  /// Half-closes the connection and returns everything received until EOF.
  std::string finish();

 private:
  std::string receive(std::size_t bytes, milliseconds timeout);
  Descriptor fd_;
};

/// A listening socket whose connections are scripted by the test.
class RawListener {
 public:
  explicit RawListener(int backlog = 16);
  [[nodiscard]] Address address() const { return {"127.0.0.1", port_}; }
  RawPeer accept();

 private:
  Descriptor fd_;
  std::uint16_t port_ = 0;
};

/// Prefixes `bytes` with their length to form a Thrift frame.
[[nodiscard]] std::string frame(std::string_view bytes);
/// Encodes `value` as a big-endian integer of the given width.
[[nodiscard]] std::string big_endian(std::uint64_t value, int bytes);
/// Returns a framed, valid hello request.
[[nodiscard]] std::string hello_request(const std::string& behaviour);
/// Returns a framed hello response that carries the method name `method`.
[[nodiscard]] std::string hello_response(const std::string& behaviour,
                                         const std::string& method = "hello");

/// Return this process's resident memory, thread count and number of open file descriptors.
[[nodiscard]] std::int64_t resident_bytes();
[[nodiscard]] int thread_count();
[[nodiscard]] int descriptor_count();

}  // namespace gradmill::rpc::test
