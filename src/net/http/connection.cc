// Boost.Beast is slow to compile, so only this file includes it.
#include "net/http/connection.h"

#include <boost/version.hpp>

// Since Boost 1.81, Beast's string_view converts to and from the standard one.
#if BOOST_VERSION < 108100
#define BOOST_BEAST_USE_STD_STRING_VIEW
#endif
// No Asio handler runs here, and ThreadSanitizer does not support the fences that surround them.
#define BOOST_ASIO_DISABLE_FENCED_BLOCK

#include <algorithm>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/websocket/stream.hpp>
#include <fmt/core.h>

#include "base/plain_text.h"
#include "base/spill_file.h"
#include "net/http/outgoing_body.h"
#include "net/http/request_reservation.h"
#include "net/rpc/framed_transport.h"
#include "net/rpc/socket.h"

namespace gradmill::http {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
using apache::thrift::transport::TTransportException;
using beast::error_code;
using Clock = rpc::Socket::Clock;
using BodySink = std::function<void(std::string_view)>;

// A client must transfer this many bytes of a body within each frame timeout.
constexpr std::size_t kTransferChunkBytes = 128 << 10;
constexpr std::chrono::seconds kPingInterval{20};
// Closing a socket with unread data resets the connection, and the client may lose the response.
constexpr std::chrono::seconds kLinger{2};

// Sent with every response to prevent clickjacking, MIME sniffing and loading from other origins.
constexpr std::string_view kSecurityHeaders =
    "Content-Security-Policy: default-src 'self'; frame-ancestors 'none'; base-uri 'none'; "
    "form-action 'self'; img-src 'self' blob: data:\r\n"
    "X-Frame-Options: DENY\r\nX-Content-Type-Options: nosniff\r\n";

void write_text(rpc::Socket& socket, std::string_view text) {
  socket.write(reinterpret_cast<const std::uint8_t*>(text.data()),
               static_cast<std::uint32_t>(text.size()));
}

std::string serialize_headers(const Response& response) {
  std::string head;
  head.reserve(512 + std::min(response.body.size(), kTransferChunkBytes));
  head.append("HTTP/1.1 ")
      .append(std::to_string(response.status))
      .append(" ")
      .append(reason_phrase(response.status))
      .append("\r\n")
      .append(kSecurityHeaders);
  const auto add = [&](std::string_view name, std::string_view value) {
    head.append(name).append(": ").append(value).append("\r\n");
  };
  if (!response.type.empty()) {
    add("Content-Type", response.type);
  }
  if (!response.stream && response.status != 304) {
    add("Content-Length",
        std::to_string(response.source ? response.source->bytes : response.body.size()));
  }
  bool has_tag = false;
  for (const auto& [name, value] : response.headers) {
    add(name, value);
    has_tag = has_tag || name == "ETag";
  }
  add("Cache-Control", has_tag ? "no-cache" : "no-store");
  head += "\r\n";
  return head;
}

/// Parses the request line and headers into a Request and streams the body to a callback.
class RequestParser final : public beast::http::basic_parser<true> {
 public:
  explicit RequestParser(Request& request) : request_(request) {
    header_limit(kRequestHeaderBytesMax);
    body_limit(UINT64_MAX);  // Connection::read() enforces the handler's own limit.
  }
  void pass_body_to(BodySink sink) { sink_ = std::move(sink); }
  [[nodiscard]] bool is_http_1_1() const { return version_ == 11; }

 private:
  void on_request_impl(beast::http::verb /*verb*/,
                       beast::string_view method,
                       beast::string_view target,
                       int version,
                       error_code& /*error*/) override {
    request_.method = method;
    request_.path = target.substr(0, target.find('?'));
    request_.query = target.substr(std::min(target.size(), request_.path.size() + 1));
    version_ = version;
  }
  void on_field_impl(beast::http::field known,
                     beast::string_view name,
                     beast::string_view value,
                     error_code& /*error*/) override {
    using beast::http::field;
    if (is_header_done()) {
      return;  // Ignore trailers: the handler has already acted on the headers.
    }
    // Prevent request smuggling: reject any length or host that a proxy might read differently.
    const bool is_coding = known == field::transfer_encoding;
    if (is_coding && (!beast::iequals(value, "chunked") || !is_http_1_1())) {
      throw HttpError(400,
                      "the only supported Transfer-Encoding is chunked, which requires HTTP/1.1");
    }
    if ((is_coding || known == field::content_length) && std::exchange(has_length_, true)) {
      throw HttpError(400, "more than one Content-Length or Transfer-Encoding header");
    }
    if (known == field::host && std::exchange(has_host_, true)) {
      throw HttpError(400, "duplicate Host header");
    }
    request_.headers.emplace_back(lower_case(name), value);
  }
  std::size_t on_body_impl(beast::string_view chunk, error_code& /*error*/) override {
    sink_(chunk);
    return chunk.size();
  }
  std::size_t on_chunk_body_impl(std::uint64_t /*left*/,
                                 beast::string_view chunk,
                                 error_code& error) override {
    return on_body_impl(chunk, error);
  }
  void on_response_impl(int, beast::string_view, int, error_code&) override {}
  void on_header_impl(error_code&) override {}
  void on_body_init_impl(const boost::optional<std::uint64_t>&, error_code&) override {}
  void on_chunk_header_impl(std::uint64_t, beast::string_view extensions, error_code&) override {
    // A proxy might treat a line break in an extension as the end of the chunk header.
    if (extensions.find_first_of("\r\n") != std::string_view::npos) {
      throw HttpError(400, "a chunk extension contains a line break");
    }
  }
  void on_finish_impl(error_code&) override {}

  Request& request_;
  BodySink sink_;
  int version_ = 0;
  bool has_length_ = false;
  bool has_host_ = false;
};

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

/// Serves the requests on one HTTP connection sequentially.
class Connection final : public Exchange {
 public:
  Connection(rpc::Socket& socket,
             const rpc::ConnectionLimits& limits,
             std::shared_ptr<ByteBudget> budget,
             const RequestReservation::SharedBudgets& budgets,
             Handler& handler)
      : socket_(socket),
        limits_(limits),
        reservation_(std::move(budget), budgets),
        handler_(handler) {
    request_.peer = parse_address(socket.getOrigin()).value_or(Address()).host;
    socket.limit_unsent(kTransferChunkBytes);
  }

  void serve() {
    // The first request must arrive promptly. The longer idle timeout applies only after that.
    for (auto timeout = limits_.frame; await_request(timeout); timeout = limits_.idle) {
      if (!respond(handle_request())) {
        linger();
        return;
      }
    }
  }

  [[nodiscard]] const Request& request() const override { return request_; }

  void read(std::uint64_t bytes_max, const BodySink& sink) override {
    const auto check = [&](std::uint64_t bytes) {
      if (bytes > bytes_max) {
        throw HttpError(413,
                        fmt::format("the body is too large: this endpoint accepts at most {} bytes",
                                    bytes_max));
      }
    };
    check(parser_->content_length().value_or(0));
    begin_chunk();
    if (request_.has_body && beast::iequals(request_.header("expect"), "100-continue")) {
      write_text(socket_, "HTTP/1.1 100 Continue\r\n\r\n");
    }
    std::uint64_t bytes = 0;
    const auto count = [&](std::string_view chunk) {
      check(bytes += chunk.size());
      sink(chunk);
      if (bytes % kTransferChunkBytes < chunk.size()) {
        begin_chunk();
      }
    };
    parser_->pass_body_to(std::ref(count));
    while (!parser_->is_done()) {
      parse_some();
    }
    mark_busy();
  }

  void abort_if_abandoned() override {
    if (reservation_.has_waiters() && socket_.has_hung_up()) {
      throw HttpError(503,
                      "request cancelled because the client closed its side of the connection; "
                      "retry and keep it open");
    }
  }

  [[nodiscard]] bool has_hung_up() const override { return socket_.has_hung_up(); }

  void set_caller(std::string caller) override { reservation_.set_caller(std::move(caller)); }

  void reserve_memory(std::uint64_t bytes) override {
    if (!reservation_.reserve(bytes, limits_.idle)) {
      throw HttpError(503, "too many concurrent large requests; try again later");
    }
  }

  void resize_reservation(std::uint64_t bytes) override {
    reserve_memory(reservation_.shrink_to(bytes));
  }

 private:
  ByteShare& disk() override { return reservation_.disk(); }

  /// Waits for the next request to start. Returns false if the client or the server is closing.
  bool await_request(std::chrono::milliseconds timeout) {
    socket_.set_deadline(Clock::now() + timeout, limits_.drain.get());
    return !limits_.drain->triggered() && (buffer_.size() > 0 || receive(1024));
  }

  Response handle_request() try {
    request_.method.clear();
    request_.path.clear();
    request_.headers.clear();
    parser_.emplace(request_);
    reservation_.set_caller(request_.peer);
    // The connection counts as idle until the headers are complete. Otherwise a client could avoid
    // eviction by trickling bytes (a Slowloris attack).
    socket_.set_deadline(Clock::now() + limits_.frame, limits_.abort.get());
    for (std::size_t bytes = 0; !parser_->is_header_done();) {
      if ((bytes += parse_some()) > kRequestHeaderBytesMax) {
        throw headers_too_large();
      }
    }
    request_.has_body = !parser_->is_done();
    mark_busy();
    return handler_.handle(*this);
  } catch (const HttpError& error) {
    return handler_.error_response(request_, error);
  }

  /// Sends `response` and returns whether the connection can be kept alive.
  bool respond(Response response) {
    if (response.stream && beast::iequals(request_.header("upgrade"), "websocket")) {
      WebSocket(socket_, limits_).serve(request_, response.stream);
      return false;
    }
    const bool keep_alive =
        !response.stream && parser_->is_done() && parser_->keep_alive() && parser_->is_http_1_1();
    if (!keep_alive) {
      response.headers.emplace_back("Connection", "close");
    }
    reservation_.disk().release();  // A partly read request body may still hold disk quota.
    const bool has_body = request_.method != "HEAD";
    std::string head = serialize_headers(response);
    if (response.source && has_body) {
      send_from_source(head, *response.source);
      return keep_alive;
    }
    send(std::move(head), has_body ? std::move(response.body) : std::string());
    if (response.stream && has_body) {
      mark_busy();
      ServerSentEvents events(socket_, limits_);
      response.stream(events);
    }
    return keep_alive;
  }

  void send(std::string head, std::string body) {
    head.append(body, 0, kTransferChunkBytes);
    if (body.size() > kTransferChunkBytes) {
      send_in_chunks(std::move(head), OutgoingBody(std::move(body), reservation_, limits_.frame));
    } else {
      reservation_.release();
      begin_chunk();
      write_text(socket_, head);
    }
    limits_.idle_tracker->mark_idle(Clock::now());
  }

  void send_from_source(std::string_view head, const BodySource& source) {
    for (std::string_view part = head; !part.empty(); part = source.read(kTransferChunkBytes)) {
      begin_chunk();
      write_text(socket_, part);
    }
    reservation_.release();
    limits_.idle_tracker->mark_idle(Clock::now());
  }

  /// Sends a large response. On entry, `chunk` holds the headers and the first chunk of the body.
  void send_in_chunks(std::string chunk, OutgoingBody body) {
    const rpc::ScopedAbortCondition abort_condition(socket_,
                                                    [&] { return !body.spill_if_needed(); });
    for (std::size_t sent = kTransferChunkBytes; !chunk.empty(); sent += kTransferChunkBytes) {
      if (!body.spill_if_needed()) {
        throw TTransportException(TTransportException::TIMED_OUT,
                                  "slow transfer aborted to free memory");
      }
      begin_chunk();
      write_text(socket_, chunk);
      chunk = body.part(sent, kTransferChunkBytes);
    }
  }

  static HttpError headers_too_large() {
    return {431,
            fmt::format("the headers are too large: at most {} bytes", kRequestHeaderBytesMax)};
  }

  /// Feeds buffered input to the parser, receiving more if needed. Returns the bytes consumed.
  std::size_t parse_some() {
    error_code error = beast::http::error::need_more;
    const std::size_t bytes = buffer_.size() == 0 ? 0 : parser_->put(buffer_.data(), error);
    buffer_.consume(bytes);
    const bool needs_more = error == beast::http::error::need_more;
    if (error == beast::http::error::header_limit ||
        (needs_more && buffer_.size() > kRequestHeaderBytesMax)) {
      throw headers_too_large();
    }
    if (error && !needs_more) {
      throw HttpError(400, "malformed HTTP/1.1 request: " + error.message());
    }
    if (needs_more) {
      receive_rest();
    }
    return bytes;
  }

  void receive_rest() {
    try {
      if (!receive(parser_->is_header_done() ? rpc::kRetainedBufferBytesMax / 2 : 4096)) {
        throw HttpError(400, "the connection closed before the request was complete");
      }
      if (Clock::now() <= socket_.deadline()) {
        return;
      }
    } catch (const TTransportException& error) {
      if (error.getType() != TTransportException::TIMED_OUT) {
        throw;
      }
    }
    throw HttpError(408, "timed out while receiving the request");
  }

  /// Receives up to `bytes_max` bytes into the buffer. Returns false at the end of the stream.
  bool receive(std::uint32_t bytes_max) {
    const std::uint32_t bytes =
        socket_.read(static_cast<std::uint8_t*>(buffer_.prepare(bytes_max).data()), bytes_max);
    buffer_.commit(bytes);
    return bytes > 0;
  }

  void begin_chunk() {
    const Clock::time_point now = Clock::now();
    socket_.set_deadline(now + limits_.frame, limits_.abort.get());
    limits_.idle_tracker->mark_idle(now + rpc::kEvictionGracePeriod);
  }

  /// Marks the connection as busy so that it cannot be evicted. Throws if it already was evicted.
  void mark_busy() const {
    if (!limits_.idle_tracker->mark_busy()) {
      throw TTransportException(TTransportException::INTERRUPTED,
                                "evicted to admit a new connection");
    }
  }

  void linger() {
    socket_.shutdown_write();
    limits_.idle_tracker->mark_idle(Clock::now());
    socket_.set_deadline(Clock::now() + kLinger, limits_.drain.get());
    do {
      buffer_.clear();
    } while (receive(kRequestHeaderBytesMax) && Clock::now() < socket_.deadline());
  }

  rpc::Socket& socket_;
  const rpc::ConnectionLimits& limits_;
  RequestReservation reservation_;
  Handler& handler_;
  beast::flat_buffer buffer_;
  Request request_;
  std::optional<RequestParser> parser_;
};

}  // namespace

std::string Exchange::read_all(std::uint64_t bytes_max, std::uint64_t factor) {
  if (const std::string_view coding = request().header("content-encoding");
      !coding.empty() && coding != "identity") {
    throw HttpError(415,
                    "this endpoint does not support Content-Encoding; send the body uncompressed");
  }
  std::string body;  // The tail of the body that has not been spilled to disk.
  std::optional<SpillFile> file;
  std::size_t on_disk = 0;
  bool can_spill = true;
  read(bytes_max, [&](std::string_view chunk) {
    body += chunk;
    if (!can_spill) {
      reserve_memory(2 * chunk.size());
    } else if (body.size() > rpc::kRetainedBufferBytesMax) {
      can_spill =
          disk().try_take(body.size()) && (file ? *file : file.emplace()).append(body).has_value();
      if (can_spill) {
        on_disk += body.size();
        body.clear();
      }
    }
  });
  reserve_memory(factor * (on_disk + body.size()));
  if (on_disk > 0) {
    body.insert(0, on_disk, '\0');
    file->read(0, std::span(body).first(on_disk));
  }
  disk().release();
  return body;
}

rpc::ApplicationProtocol make_protocol(const std::function<Handler&()>& handler) {
  const auto serve =
      [handler, budgets = RequestReservation::SharedBudgets()](
          const auto& socket, const rpc::ConnectionLimits& limits, const auto& budget) {
        Connection(*socket, limits, budget, budgets, handler()).serve();
      };
  const auto refuse = [handler](const auto& socket) {
    const Response response = handler().error_response(
        {}, {503, std::string(rpc::kTooManyClients), {{"Connection", "close"}}});
    write_text(*socket, serialize_headers(response) + response.body);
  };
  return {serve, refuse};
}

std::string_view reason_phrase(int status) {
  return beast::http::obsolete_reason(beast::http::int_to_status(static_cast<unsigned>(status)));
}

}  // namespace gradmill::http
