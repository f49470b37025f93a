// Serialization of HTTP responses.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "net/http/message.h"
#include "net/rpc/socket.h"

namespace gradmill::http {

/// A client must transfer this many bytes of a body within each frame timeout.
inline constexpr std::size_t kTransferChunkBytes = 128 << 10;

/// Returns the status line and all headers of `response`, including the final empty line.
[[nodiscard]] std::string serialize_headers(const Response& response);

/// Writes all of `text`. Throws TTransportException if the socket fails or its deadline passes.
void write_text(rpc::Socket& socket, std::string_view text);

}  // namespace gradmill::http
