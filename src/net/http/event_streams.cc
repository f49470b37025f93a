#include "net/http/event_streams.h"

#include <fmt/core.h>

#include "net/http/beast.h"
#include "net/http/response_writing.h"

namespace gradmill::http {
namespace {

using apache::thrift::transport::TTransportException;
using Clock = rpc::Socket::Clock;

constexpr std::chrono::seconds kPingInterval{20};

/// Thrown to leave Beast's blocking WebSocket read when no input is available. That read returns
/// only for a data message, but clients send only control frames. Beast retains any partial frame.
class NothingToRead final : public std::exception {};

/// Adapts rpc::Socket to Beast's synchronous stream concept. Exceptions propagate through Beast.
struct BeastSocket {
  using executor_type = asio::io_context::executor_type;

  /// Beast requires an executor for its timers, although blocking calls never start them.
  static executor_type get_executor() {
    static auto* const context = new asio::io_context;  // Threads may outlive main().
    return context->get_executor();
  }
  template <class Buffers, class... Error>
  std::size_t read_some(const Buffers& buffers, Error&... /*error*/) {
    if (socket.is_idle() || Clock::now() > socket.deadline()) {
      throw NothingToRead();
    }
    const asio::mutable_buffer to = beast::buffers_front(buffers);
    const std::size_t bytes =
        socket.read(static_cast<std::uint8_t*>(to.data()), static_cast<std::uint32_t>(to.size()));
    if (bytes == 0) {
      throw TTransportException(TTransportException::END_OF_FILE, "the peer closed the connection");
    }
    return bytes;
  }
  template <class Buffers, class... Error>
  std::size_t write_some(const Buffers& buffers, Error&... /*error*/) {
    std::string bytes(asio::buffer_size(buffers), '\0');
    asio::buffer_copy(asio::buffer(bytes), buffers);
    write_text(socket, bytes);
    return bytes.size();
  }

  rpc::Socket& socket;
};

/// Beast's customisation point for shutting down the transport when a WebSocket closes.
void teardown(beast::role_type /*role*/, BeastSocket& stream, error_code& /*error*/) {
  stream.socket.shutdown_write();
}

/// Implements deadlines and keep-alive pings for both WebSocket and server-sent event streams.
class TimedStream : public EventStream {
 public:
  TimedStream(rpc::Socket& socket, const rpc::ConnectionLimits& limits)
      : socket_(socket), limits_(limits) {
    renew_deadline();
  }

  bool keep_alive() final {
    renew_deadline();
    if (limits_.drain->triggered() || (!socket_.is_idle() && !process_input())) {
      return false;
    }
    if (Clock::now() >= pinged_at_ + kPingInterval) {
      pinged_at_ = Clock::now();
      ping();
    }
    return true;
  }

 protected:
  /// Restarts the I/O deadline and returns the socket.
  rpc::Socket& renew_deadline() {
    socket_.set_deadline(Clock::now() + limits_.frame, limits_.drain.get());
    return socket_;
  }

 private:
  /// Processes pending input from the client. Returns false if the stream should close.
  virtual bool process_input() = 0;
  virtual void ping() = 0;

  rpc::Socket& socket_;
  const rpc::ConnectionLimits& limits_;
  Clock::time_point pinged_at_ = Clock::now();
};

class ServerSentEvents final : public TimedStream {
 public:
  using TimedStream::TimedStream;

  void send(std::uint64_t id, std::string_view text) override {
    write_text(renew_deadline(), (fmt::format("id: {}\ndata: ", id)).append(text).append("\n\n"));
  }

 private:
  bool process_input() override { return false; }
  void ping() override { write_text(renew_deadline(), ":\n\n"); }
};

class WebSocket final : public TimedStream {
 public:
  WebSocket(rpc::Socket& socket, const rpc::ConnectionLimits& limits)
      : TimedStream(socket, limits), stream_(BeastSocket{socket}) {}

  /// Performs the handshake, calls `run` to send events, and closes the WebSocket. Beast itself
  /// sends the error response to an invalid handshake.
  void serve(const Request& request, const std::function<void(EventStream&)>& run) try {
    beast::websocket::request_type upgrade(
        beast::http::string_to_verb(request.method), request.path, 11);
    for (const auto& [name, value] : request.headers) {
      upgrade.insert(name, value);
    }
    stream_.auto_fragment(false);
    stream_.accept(upgrade, error_);
    if (!error_) {
      run(*this);
      renew_deadline();
      stream_.close(beast::websocket::close_code::normal, error_);
    }
  } catch (const NothingToRead&) {
    return;  // There is no need to wait for the client's close frame.
  }

  void send(std::uint64_t /*id*/, std::string_view text) override {
    renew_deadline();
    stream_.write(asio::buffer(text.data(), text.size()), error_);
  }

 private:
  bool process_input() override try {
    char byte = 0;
    stream_.read_some(asio::buffer(&byte, 1), error_);
    return false;
  } catch (const NothingToRead&) {
    return true;
  }
  void ping() override { stream_.ping({}, error_); }

  beast::websocket::stream<BeastSocket, false> stream_;
  error_code error_;
};

}  // namespace

void serve_websocket(rpc::Socket& socket,
                     const rpc::ConnectionLimits& limits,
                     const Request& request,
                     const std::function<void(EventStream&)>& run) {
  WebSocket(socket, limits).serve(request, run);
}

void serve_server_sent_events(rpc::Socket& socket,
                              const rpc::ConnectionLimits& limits,
                              const std::function<void(EventStream&)>& run) {
  ServerSentEvents events(socket, limits);
  run(events);
}

}  // namespace gradmill::http
