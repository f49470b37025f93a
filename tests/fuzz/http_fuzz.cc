// The first byte selects a chunk size, and the rest is a client's byte stream. Handlers must never
// see a line break in a value that they might echo, or a body above their limit.
#include <algorithm>
#include <cstring>

#include "fuzz/target.h"
#include "net/http/connection.h"
#include "net/rpc/framed_transport.h"

namespace gradmill::http {
namespace {

class GivenBytes final : public rpc::Stream {
 public:
  GivenBytes(std::string_view bytes, std::size_t chunk) : bytes_(bytes), chunk_(chunk) {}

  rpc::StreamStep read(std::uint8_t* buffer, std::uint32_t most) override {
    const auto count = static_cast<std::uint32_t>(
        bytes_.copy(reinterpret_cast<char*>(buffer), std::min<std::size_t>(most, chunk_)));
    bytes_.remove_prefix(count);
    is_quiet_ = true;
    return {count == 0 ? rpc::StreamStep::State::kEnded : rpc::StreamStep::State::kDone, count};
  }
  rpc::StreamStep write(const std::uint8_t* /*buffer*/, std::uint32_t bytes) override {
    return {.bytes = bytes};
  }
  /// Reads stop after each chunk, so that WebSocket frames are split at any position.
  bool is_idle() const noexcept override { return std::exchange(is_quiet_, false); }
  [[nodiscard]] bool has_buffered_input() const noexcept override { return true; }
  rpc::StreamStep handshake() override { return {}; }
  void close() noexcept override {}
  int fd() const noexcept override { return -1; }
  std::optional<rpc::PeerIdentity> peer() const override { return std::nullopt; }

 private:
  std::string_view bytes_;
  const std::size_t chunk_;
  mutable bool is_quiet_ = false;
};

class Echo final : public Handler {
 public:
  Response handle(Exchange& exchange) override {
    constexpr std::size_t kBodyBytesMax = 100;
    const Request& request = exchange.request();
    fuzz::check_message(request.method + request.path + request.query);
    for (const auto& [name, value] : request.headers) {
      GRADMILL_CHECK((name + value).find_first_of("\r\n") == std::string::npos);
    }
    GRADMILL_CHECK(request.header("content-length").empty() ||
                   request.header("transfer-encoding").empty());
    for (const auto& [name, value] : request.parameters()) {
      GRADMILL_CHECK(percent_decode(percent_encode(value)) == value);
    }
    if (request.path == "/events") {
      return {.stream = [](EventStream& stream) {
        while (stream.keep_alive()) {
          stream.send(1, "{}");
        }
      }};
    }
    const std::string body = request.path == "/unread" ? "" : exchange.read_all(kBodyBytesMax);
    GRADMILL_CHECK(body.size() <= kBodyBytesMax);
    return {.body = body + request.media_type().append(request.cookie("a"))};
  }

  Response error_response(const Request& /*request*/, const HttpError& refusal) const override {
    fuzz::check_message(refusal.what());
    return {.status = refusal.status};
  }
};

}  // namespace
}  // namespace gradmill::http

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gradmill;
  static http::Echo echo;
  static const auto never = std::make_shared<rpc::Interrupt>();
  std::string_view input = fuzz::text_of(data, size);
  const std::size_t chunk = 1U + fuzz::take_byte(input);
  try {
    http::make_protocol([]() -> http::Handler& { return echo; })
        .serve(std::make_shared<rpc::Socket>(std::make_unique<http::GivenBytes>(input, chunk),
                                             "fuzz:1"),
               {.drain = never, .abort = never},
               nullptr);
  } catch (const apache::thrift::transport::TTransportException&) {
    return 0;
  }
  return 0;
}
