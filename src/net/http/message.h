// HTTP request and response types used by handlers.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/blob.h"
#include "base/diagnostic.h"

namespace gradmill::http {

/// An ordered list of name-value pairs, used for headers and query parameters.
using Fields = std::vector<std::pair<std::string, std::string>>;

/// The request line and headers of an HTTP request.
struct Request {
  std::string method;
  std::string path;   ///< The URL path, still percent-encoded.
  std::string query;  ///< The query string without the "?", still percent-encoded.
  Fields headers;     ///< The header fields, with names converted to lower case.
  std::string peer;   ///< The client's IP address, without the port.
  bool has_body = false;
  /// Whether the server checks accounts (see make_protocol()), and the client is not a local
  /// process with the server's user id.
  bool is_from_other_account = false;

  /// Returns the value of the first header called `name` (in lower case), or "" if it is absent.
  [[nodiscard]] std::string_view header(std::string_view name) const;
  /// Returns the value of the cookie `name`, or "" if it is absent.
  [[nodiscard]] std::string_view cookie(std::string_view name) const;
  /// Returns the Content-Type in lower case, without parameters such as the charset.
  [[nodiscard]] std::string media_type() const;
  /// Returns the decoded query parameters. Throws HttpError(400) for invalid percent-encoding.
  [[nodiscard]] Fields parameters() const;
};

/// Pushes events to a client, over WebSocket if it requested an upgrade and as server-sent events
/// otherwise. Use it only on the connection's thread. Methods throw TTransportException if the
/// connection fails or the client reads too slowly.
class EventStream {
 public:
  virtual ~EventStream() = default;
  /// Sends one event. `text` must be a single line; `id` lets a client resume after reconnecting.
  virtual void send(std::uint64_t id, std::string_view text) = 0;
  /// Sends and responds to keep-alive pings; call it about once per second. Returns false once the
  /// client has disconnected or the server is shutting down.
  [[nodiscard]] virtual bool keep_alive() = 0;
};

/// A response body of known size that is produced while it is being sent.
struct BodySource {
  std::uint64_t bytes = 0;
  /// Returns up to `bytes_max` further bytes, valid until the next call, or an empty string at the
  /// end. An exception closes the connection, so the client detects a truncated body.
  std::function<std::string_view(std::size_t bytes_max)> read;
};

/// Returns a response body that sends `bytes` without copying them.
[[nodiscard]] BodySource stream_of(const SharedBytes& bytes);

/// An HTTP response, consisting of a complete body, a body source or an event stream.
struct Response {
  int status = 200;
  std::string_view type{};  ///< The Content-Type. Must refer to a string with static lifetime.
  std::string body{};
  Fields headers{};  ///< Additional headers. Values must not contain line breaks.
  /// An optional callback that streams events to the client in place of a response body. The
  /// connection closes when the callback returns.
  std::function<void(EventStream&)> stream{};
  std::shared_ptr<void> held{};  ///< An arbitrary resource kept alive until the response is sent.
  std::optional<BodySource> source{};  ///< If set, replaces `body`.

  [[nodiscard]] std::uint64_t body_bytes() const { return source ? source->bytes : body.size(); }
};

/// An exception that becomes an HTTP error response with a status code and a one-line message.
class HttpError : public std::runtime_error {
 public:
  HttpError(int code, const std::string& why, Fields more = {})
      : std::runtime_error(why), status(code), headers(std::move(more)) {}

  int status;
  Fields headers;
  Diagnostic cause;         ///< The structure of the message, if it has a code.
  std::string log_message;  ///< If not empty, a fuller cause, which the client must not see.
};

/// Decodes %XX escapes. Throws HttpError(400) if a "%" is not followed by two hexadecimal digits.
[[nodiscard]] std::string percent_decode(std::string_view text);
/// Percent-encodes every byte except ASCII letters, digits, "-", "." and "_".
[[nodiscard]] std::string percent_encode(std::string_view text);
/// Converts ASCII letters to lower case and leaves other bytes unchanged.
[[nodiscard]] std::string lower_case(std::string_view text);
/// Splits `text` at every `separator`. An empty string yields no parts.
[[nodiscard]] std::vector<std::string_view> split(std::string_view text, char separator);

/// Returns the standard reason phrase for a status code, such as "Not Found" for 404.
[[nodiscard]] std::string_view reason_phrase(int status);

}  // namespace gradmill::http
