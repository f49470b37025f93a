// The one source that knows Boost.Beast, which takes seconds to compile.
#include "http/connection.h"

#define BOOST_BEAST_USE_STD_STRING_VIEW
// No handler of Asio ever runs here, and ThreadSanitizer refuses the fences around them.
#define BOOST_ASIO_DISABLE_FENCED_BLOCK

#include <algorithm>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/websocket/stream.hpp>

#include "base/plain_text.h"
#include "base/spill_file.h"
#include "http/outgoing_body.h"
#include "http/request_room.h"
#include "rpc/framed_transport.h"
#include "rpc/socket.h"

namespace gradmill::http {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
using apache::thrift::transport::TTransportException;
using beast::error_code;
using Clock = rpc::Socket::Clock;
using Take = std::function<void(std::string_view)>;

// So many bytes of a body must be moved within each deadline of a frame.
constexpr std::size_t kStrideBytes = 128 << 10;
constexpr std::chrono::seconds kPingPause{20};
// To close a socket with unread bytes resets it, and the peer may then lose the response.
constexpr std::chrono::seconds kLinger{2};

// No response may be framed by another page, be taken for another type, or load anything from
// elsewhere.
constexpr std::string_view kGuardHeaders =
    "Content-Security-Policy: default-src 'self'; frame-ancestors 'none'; base-uri 'none'; "
    "form-action 'self'\r\n"
    "X-Frame-Options: DENY\r\nX-Content-Type-Options: nosniff\r\n";

void write_text(rpc::Socket& socket, std::string_view text) {
  socket.write(reinterpret_cast<const std::uint8_t*>(text.data()),
               static_cast<std::uint32_t>(text.size()));
}

std::string head_of(const Response& response) {
  std::string head;
  head.reserve(512 + std::min(response.body.size(), kStrideBytes));
  head.append("HTTP/1.1 ")
      .append(std::to_string(response.status))
      .append(" ")
      .append(phrase_of(response.status))
      .append("\r\n")
      .append(kGuardHeaders);
  const auto add = [&](std::string_view name, std::string_view value) {
    head.append(name).append(": ").append(value).append("\r\n");
  };
  if (!response.type.empty()) {
    add("Content-Type", response.type);
  }
  if (!response.stream && response.status != 304) {
    add("Content-Length", std::to_string(response.body.size()));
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

/// Fills a Request, and passes the body on.
class RequestParser final : public beast::http::basic_parser<true> {
 public:
  explicit RequestParser(Request& request) : request_(request) {
    header_limit(kHeadBytesMax);
    body_limit(UINT64_MAX);  // Whoever reads the body says how large it may be.
  }
  void pass_body_to(Take take) { take_ = std::move(take); }
  [[nodiscard]] bool is_http_1_1() const { return version_ == 11; }

 private:
  void on_request_impl(beast::http::verb /*verb*/,
                       std::string_view method,
                       std::string_view target,
                       int version,
                       error_code& /*error*/) override {
    request_.method = method;
    request_.path = target.substr(0, target.find('?'));
    request_.query = target.substr(std::min(target.size(), request_.path.size() + 1));
    version_ = version;
  }
  void on_field_impl(beast::http::field known,
                     std::string_view name,
                     std::string_view value,
                     error_code& /*error*/) override {
    using beast::http::field;
    if (is_header_done()) {
      return;  // Trailers come after all was decided.
    }
    // Where a proxy could take another length or host than we do, a request could be smuggled past
    // it.
    const bool is_coding = known == field::transfer_encoding;
    if (is_coding && (!beast::iequals(value, "chunked") || !is_http_1_1())) {
      throw Refusal(400, "Transfer-Encoding can only be chunked, and with HTTP/1.1");
    }
    if ((is_coding || known == field::content_length) && std::exchange(has_length_, true)) {
      throw Refusal(400, "the length of the body is given twice");
    }
    if (known == field::host && std::exchange(has_host_, true)) {
      throw Refusal(400, "Host is given twice");
    }
    request_.headers.emplace_back(lower_case(name), value);
  }
  std::size_t on_body_impl(std::string_view piece, error_code& /*error*/) override {
    take_(piece);
    return piece.size();
  }
  std::size_t on_chunk_body_impl(std::uint64_t /*left*/,
                                 std::string_view piece,
                                 error_code& error) override {
    return on_body_impl(piece, error);
  }
  void on_response_impl(int, std::string_view, int, error_code&) override {}
  void on_header_impl(error_code&) override {}
  void on_body_init_impl(const boost::optional<std::uint64_t>&, error_code&) override {}
  void on_chunk_header_impl(std::uint64_t, std::string_view extensions, error_code&) override {
    if (extensions.find_first_of("\r\n") !=
        std::string_view::npos) {  // A proxy may take it for the end.
      throw Refusal(400, "the head of a chunk has the end of a line in it");
    }
  }
  void on_finish_impl(error_code&) override {}

  Request& request_;
  Take take_;
  int version_ = 0;
  bool has_length_ = false;
  bool has_host_ = false;
};

/// Beast's blocking read returns with a message alone, and clients send none: after their pings
/// and pongs this gets us out of it. Beast keeps the part of a frame that has come.
class NothingToRead final : public std::exception {};

/// A socket as the stream that Beast wants. Its failures pass through Beast as they are thrown.
struct BeastSocket {
  using executor_type = asio::io_context::executor_type;

  /// For timers that blocking calls never start.
  static executor_type get_executor() {
    static auto* const context = new asio::io_context;  // Threads may outlive main().
    return context->get_executor();
  }
  template <class Buffers, class... Error>
  std::size_t read_some(const Buffers& buffers, Error&... /*error*/) {
    if (socket.quiet() || Clock::now() > socket.deadline()) {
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

/// Beast calls it at the end of a WebSocket.
void teardown(beast::role_type /*role*/, BeastSocket& stream, error_code& /*error*/) {
  stream.socket.end_output();
}

/// What both kinds of streams share: deadlines, and when to ping.
class TimedStream : public EventStream {
 public:
  TimedStream(rpc::Socket& socket, const rpc::FrameBounds& bounds)
      : socket_(socket), bounds_(bounds) {
    renew_deadline();
  }

  bool keep_alive() final {
    renew_deadline();
    if (bounds_.drain->triggered() || (!socket_.quiet() && !hear_client())) {
      return false;
    }
    if (Clock::now() >= pinged_at_ + kPingPause) {
      pinged_at_ = Clock::now();
      ping();
    }
    return true;
  }

 protected:
  /// Returns the socket.
  rpc::Socket& renew_deadline() {
    socket_.bound(Clock::now() + bounds_.frame, bounds_.drain.get());
    return socket_;
  }

 private:
  /// Something has come; whether the stream goes on.
  virtual bool hear_client() = 0;
  virtual void ping() = 0;

  rpc::Socket& socket_;
  const rpc::FrameBounds& bounds_;
  Clock::time_point pinged_at_ = Clock::now();
};

class ServerSentEvents final : public TimedStream {
 public:
  using TimedStream::TimedStream;

  void send(std::uint64_t id, std::string_view text) override {
    write_text(renew_deadline(),
               ("id: " + std::to_string(id) + "\ndata: ").append(text).append("\n\n"));
  }

 private:
  bool hear_client() override { return false; }
  void ping() override { write_text(renew_deadline(), ":\n\n"); }
};

class WebSocket final : public TimedStream {
 public:
  WebSocket(rpc::Socket& socket, const rpc::FrameBounds& bounds)
      : TimedStream(socket, bounds), stream_(BeastSocket{socket}) {}

  /// Shakes hands, lets `run` send, and closes. Beast answers a handshake that is none.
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
    return;  // The client's answer to the close is of no use.
  }

  void send(std::uint64_t /*id*/, std::string_view text) override {
    renew_deadline();
    stream_.write(asio::buffer(text.data(), text.size()), error_);
  }

 private:
  bool hear_client() override try {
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

/// Serves the requests of one client, one after the other.
class Connection final : public Exchange {
 public:
  Connection(rpc::Socket& socket,
             const rpc::FrameBounds& bounds,
             std::shared_ptr<ByteBudget> budget,
             const RequestRoom::Reserves& reserves,
             Handler& handler)
      : socket_(socket), bounds_(bounds), room_(std::move(budget), reserves), handler_(handler) {
    request_.peer = parse_address(socket.getOrigin()).value_or(Address()).host;
    socket.limit_unsent(kStrideBytes);
  }

  void serve() {
    // Who connects has something to say: only connections that did may be idle for long.
    for (auto patience = bounds_.frame; await_request(patience); patience = bounds_.idle) {
      if (!respond(answer())) {
        linger();
        return;
      }
    }
  }

  [[nodiscard]] const Request& request() const override { return request_; }

  void read(std::uint64_t bytes_max, const Take& take) override {
    const auto check = [&](std::uint64_t bytes) {
      if (bytes > bytes_max) {
        throw Refusal(
            413,
            "the body is too large: this takes at most " + std::to_string(bytes_max) + " bytes");
      }
    };
    check(parser_->content_length().value_or(0));
    begin_stride();
    if (request_.has_body && beast::iequals(request_.header("expect"), "100-continue")) {
      write_text(socket_, "HTTP/1.1 100 Continue\r\n\r\n");
    }
    std::uint64_t bytes = 0;
    const auto count = [&](std::string_view piece) {
      check(bytes += piece.size());
      take(piece);
      if (bytes % kStrideBytes < piece.size()) {
        begin_stride();
      }
    };
    parser_->pass_body_to(std::ref(count));
    while (!parser_->is_done()) {
      parse_some();
    }
    end_wait();
  }

  void give_way_if_abandoned() override {
    if (room_.is_wanted() && socket_.has_hung_up()) {
      throw Refusal(503,
                    "the connection was closed while others waited; try again, and keep it open");
    }
  }

  [[nodiscard]] bool has_hung_up() const override { return socket_.has_hung_up(); }

  void set_caller(std::string caller) override { room_.set_caller(std::move(caller)); }

  void take_room(std::uint64_t bytes) override {
    if (!room_.take(bytes, bounds_.idle)) {
      throw Refusal(503, "too many large requests at a time; try again");
    }
  }

  void keep_room(std::uint64_t bytes) override { take_room(room_.shrink_to(bytes)); }

 private:
  ByteShare& disk() override { return room_.disk(); }

  /// Whether the first bytes of another one are there.
  bool await_request(std::chrono::milliseconds patience) {
    socket_.bound(Clock::now() + patience, bounds_.drain.get());
    return !bounds_.drain->triggered() && (buffer_.size() > 0 || receive(1024));
  }

  Response answer() try {
    request_.method.clear();
    request_.path.clear();
    request_.headers.clear();
    parser_.emplace(request_);
    room_.set_caller(request_.peer);
    // Until its head is whole a connection stays idle; else a byte now and then would keep it.
    socket_.bound(Clock::now() + bounds_.frame, bounds_.abort.get());
    for (std::size_t bytes = 0; !parser_->is_header_done();) {
      if ((bytes += parse_some()) > kHeadBytesMax) {
        throw too_large_head();
      }
    }
    request_.has_body = !parser_->is_done();
    end_wait();
    return handler_.answer(*this);
  } catch (const Refusal& refusal) {
    return handler_.explain(request_, refusal);
  }

  /// Whether another request may follow.
  bool respond(Response response) {
    if (response.stream && beast::iequals(request_.header("upgrade"), "websocket")) {
      WebSocket(socket_, bounds_).serve(request_, response.stream);
      return false;
    }
    const bool goes_on =
        !response.stream && parser_->is_done() && parser_->keep_alive() && parser_->is_http_1_1();
    if (!goes_on) {
      response.headers.emplace_back("Connection", "close");
    }
    room_.disk().give_back();  // Of a body that was refused half way.
    const bool has_body = request_.method != "HEAD";
    std::string head = head_of(response);
    send(std::move(head), has_body ? std::move(response.body) : std::string());
    if (response.stream && has_body) {
      end_wait();
      ServerSentEvents events(socket_, bounds_);
      response.stream(events);
    }
    return goes_on;
  }

  void send(std::string head, std::string body) {
    head.append(body, 0, kStrideBytes);
    if (body.size() > kStrideBytes) {
      send_in_strides(std::move(head), OutgoingBody(std::move(body), room_, bounds_.frame));
    } else {
      room_.give_back();
      begin_stride();
      write_text(socket_, head);
    }
    bounds_.idleness->begin(Clock::now());
  }

  /// `stride` ends with the first stride of the body.
  void send_in_strides(std::string stride, OutgoingBody body) {
    const rpc::GivingWay giving_way(socket_, [&] { return !body.make_way(); });
    for (std::size_t sent = kStrideBytes; !stride.empty(); sent += kStrideBytes) {
      if (!body.make_way()) {
        throw TTransportException(TTransportException::TIMED_OUT, "too slow while others wait");
      }
      begin_stride();
      write_text(socket_, stride);
      stride = body.part(sent, kStrideBytes);
    }
  }

  static Refusal too_large_head() {
    return {431, "the headers are too large: at most " + std::to_string(kHeadBytesMax) + " bytes"};
  }

  /// Lets the parser go on, and gets more bytes if it needs them. Returns how many it took.
  std::size_t parse_some() {
    error_code error = beast::http::error::need_more;
    const std::size_t bytes = buffer_.size() == 0 ? 0 : parser_->put(buffer_.data(), error);
    buffer_.consume(bytes);
    const bool needs_more = error == beast::http::error::need_more;
    if (error == beast::http::error::header_limit ||
        (needs_more && buffer_.size() > kHeadBytesMax)) {
      throw too_large_head();
    }
    if (error && !needs_more) {
      throw Refusal(400, "the request is no HTTP/1.1: " + error.message());
    }
    if (needs_more) {
      receive_rest();
    }
    return bytes;
  }

  void receive_rest() {
    try {
      if (!receive(parser_->is_header_done() ? rpc::kKeptBufferBytesMax / 2 : 4096)) {
        throw Refusal(400, "the request ends before it is whole");
      }
      if (Clock::now() <= socket_.deadline()) {
        return;
      }
    } catch (const TTransportException& error) {
      if (error.getType() != TTransportException::TIMED_OUT) {
        throw;
      }
    }
    throw Refusal(408, "the request comes too slowly");
  }

  /// False at the end of the connection.
  bool receive(std::uint32_t bytes_max) {
    const std::uint32_t bytes =
        socket_.read(static_cast<std::uint8_t*>(buffer_.prepare(bytes_max).data()), bytes_max);
    buffer_.commit(bytes);
    return bytes > 0;
  }

  void begin_stride() {
    const Clock::time_point now = Clock::now();
    socket_.bound(now + bounds_.frame, bounds_.abort.get());
    bounds_.idleness->begin(now + rpc::kMessagePatience);
  }

  /// From now on the connection is not given up for another one.
  void end_wait() const {
    if (!bounds_.idleness->end()) {
      throw TTransportException(TTransportException::INTERRUPTED, "gave way to another connection");
    }
  }

  void linger() {
    socket_.end_output();
    bounds_.idleness->begin(Clock::now());
    socket_.bound(Clock::now() + kLinger, bounds_.drain.get());
    do {
      buffer_.clear();
    } while (receive(kHeadBytesMax) && Clock::now() < socket_.deadline());
  }

  rpc::Socket& socket_;
  const rpc::FrameBounds& bounds_;
  RequestRoom room_;
  Handler& handler_;
  beast::flat_buffer buffer_;
  Request request_;
  std::optional<RequestParser> parser_;
};

}  // namespace

std::string Exchange::read_all(std::uint64_t bytes_max, std::uint64_t factor) {
  if (const std::string_view coding = request().header("content-encoding");
      !coding.empty() && coding != "identity") {
    throw Refusal(415, "this takes no Content-Encoding; send the body unpacked");
  }
  std::string body;  // what follows the bytes on disk
  std::optional<SpillFile> file;
  std::size_t on_disk = 0;
  bool disk_takes_it = true;
  read(bytes_max, [&](std::string_view piece) {
    body += piece;
    if (!disk_takes_it) {
      take_room(2 * piece.size());
    } else if (body.size() > rpc::kKeptBufferBytesMax) {
      disk_takes_it =
          disk().try_take(body.size()) && (file ? *file : file.emplace()).append(body).has_value();
      if (disk_takes_it) {
        on_disk += body.size();
        body.clear();
      }
    }
  });
  take_room(factor * (on_disk + body.size()));
  if (on_disk > 0) {
    body.insert(0, on_disk, '\0');
    file->read(0, std::span(body).first(on_disk));
  }
  disk().give_back();
  return body;
}

rpc::Conversation conversation(const std::function<Handler&()>& handler) {
  const auto serve = [handler, reserves = RequestRoom::Reserves()](
                         const auto& socket, const rpc::FrameBounds& bounds, const auto& budget) {
    Connection(*socket, bounds, budget, reserves, handler()).serve();
  };
  const auto refuse = [handler](const auto& socket) {
    const Response response =
        handler().explain({}, {503, std::string(rpc::kTooManyClients), {{"Connection", "close"}}});
    write_text(*socket, head_of(response) + response.body);
  };
  return {serve, refuse};
}

std::string_view phrase_of(int status) {
  return beast::http::obsolete_reason(beast::http::int_to_status(static_cast<unsigned>(status)));
}

}  // namespace gradmill::http
