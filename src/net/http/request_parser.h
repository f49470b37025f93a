// Strict parsing of HTTP/1.1 requests.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>

#include "base/plain_text.h"
#include "net/http/beast.h"
#include "net/http/message.h"

namespace gradmill::http {

using BodySink = std::function<void(std::string_view)>;

/// Parses the request line and headers into a Request and streams the body to a callback.
/// put() throws HttpError(400) for requests that a proxy might read differently.
class RequestParser final : public beast::http::basic_parser<true> {
 public:
  RequestParser(Request& request, std::uint32_t header_bytes_max) : request_(request) {
    header_limit(header_bytes_max);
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
  // Trailers are ignored, because the handler has already acted on the headers.
  void on_trailer_field_impl(beast::http::field,
                             beast::string_view,
                             beast::string_view,
                             error_code&) override {}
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

}  // namespace gradmill::http
