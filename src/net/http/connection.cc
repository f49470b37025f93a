#include "net/http/connection.h"

#include <unistd.h>

#include <optional>
#include <utility>

#include <fmt/core.h>

#include "net/http/event_streams.h"
#include "net/http/outgoing_body.h"
#include "net/http/request_parser.h"
#include "net/http/request_reservation.h"
#include "net/http/response_writing.h"
#include "net/rpc/framed_transport.h"
#include "net/rpc/socket.h"

namespace gradmill::http {
namespace {

using apache::thrift::transport::TTransportException;
using Clock = rpc::Socket::Clock;

// Closing a socket with unread data resets the connection, and the client may lose the response.
constexpr std::chrono::seconds kLinger{2};

/// Serves the requests on one HTTP connection sequentially.
class Connection final : public Exchange {
 public:
  Connection(rpc::Socket& socket,
             const rpc::ConnectionLimits& limits,
             std::shared_ptr<ByteBudget> budget,
             const RequestReservation::SharedBudgets& budgets,
             Handler& handler,
             bool checks_account)
      : socket_(socket),
        limits_(limits),
        reservation_(std::move(budget), budgets),
        handler_(handler) {
    request_.peer = parse_address(socket.getOrigin()).value_or(Address()).host;
    request_.is_from_other_account = checks_account && socket.peer_uid() != ::geteuid();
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
    if (limits_.drain->triggered()) {
      return false;
    }
    return buffer_.size() > 0 || (socket_.await_input() && receive(1024));
  }

  Response handle_request() try {
    request_.method.clear();
    request_.path.clear();
    request_.headers.clear();
    parser_.emplace(request_, std::uint32_t{kRequestHeaderBytesMax});
    reservation_.set_caller(request_.peer);
    // The connection counts as idle until the headers are complete. Otherwise a client could avoid
    // eviction by trickling bytes (a Slowloris attack).
    socket_.set_deadline(Clock::now() + limits_.frame, limits_.abort.get());
    for (std::size_t bytes = 0; !parser_->is_header_done();) {
      bytes += parse_some();
      if (bytes > kRequestHeaderBytesMax) {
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
      serve_websocket(socket_, limits_, request_, response.stream);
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
    if (has_body) {
      head.append(response.body, 0, kTransferChunkBytes);
    }
    if (has_body && response.body.size() > kTransferChunkBytes) {
      std::optional<OutgoingBody> body(
          std::in_place, std::move(response.body), reservation_, limits_.frame);
      // Other methods may have had an effect, and their handlers reserve memory beforehand.
      if (!body->is_within_budget() && request_.method == "GET") {
        body.reset();
        return respond(handler_.error_response(
            request_, {503, "too many large responses are being sent; try again later"}));
      }
      send_in_chunks(std::move(head), *body);
    } else {
      std::string().swap(response.body);
      reservation_.release();
      begin_chunk();
      write_text(socket_, head);
    }
    limits_.idle_tracker->mark_idle(Clock::now());
    if (response.stream && has_body) {
      mark_busy();
      serve_server_sent_events(socket_, limits_, response.stream);
    }
    return keep_alive;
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
  void send_in_chunks(std::string chunk, OutgoingBody& body) {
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

rpc::ApplicationProtocol make_protocol(const std::function<Handler&()>& handler,
                                       bool checks_accounts) {
  const auto serve =
      [handler, checks_accounts, budgets = RequestReservation::SharedBudgets()](
          const auto& socket, const rpc::ConnectionLimits& limits, const auto& budget) {
        Connection(*socket, limits, budget, budgets, handler(), checks_accounts).serve();
      };
  const auto refuse = [handler](const auto& socket) {
    const Response response = handler().error_response(
        {}, {503, std::string(rpc::kTooManyClients), {{"Connection", "close"}}});
    write_text(*socket, serialize_headers(response) + response.body);
  };
  return {serve, refuse};
}

}  // namespace gradmill::http
