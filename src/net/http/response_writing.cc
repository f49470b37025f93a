#include "net/http/response_writing.h"

#include <algorithm>

namespace gradmill::http {
namespace {

// Sent with every response to prevent clickjacking, MIME sniffing and loading from other origins.
constexpr std::string_view kSecurityHeaders =
    "Content-Security-Policy: default-src 'self'; frame-ancestors 'none'; base-uri 'none'; "
    "form-action 'self'; img-src 'self' blob: data:\r\n"
    "X-Frame-Options: DENY\r\nX-Content-Type-Options: nosniff\r\n";

}  // namespace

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
    add("Content-Length", std::to_string(response.body_bytes()));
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

}  // namespace gradmill::http
