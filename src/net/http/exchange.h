// A request handler's access to the request and its body.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/byte_budget.h"
#include "net/http/message.h"

namespace gradmill::http {

/// A handler's interface to a request whose headers have been received.
///
/// The body is read on demand and only once. Reading throws HttpError with status 400 if the body
/// is malformed, 408 if it arrives too slowly, or 413 if it exceeds `bytes_max`.
class Exchange {
 public:
  virtual ~Exchange() = default;
  [[nodiscard]] virtual const Request& request() const = 0;
  /// Streams the request body to the callback in chunks of several kilobytes.
  virtual void read(std::uint64_t bytes_max, const std::function<void(std::string_view)>& sink) = 0;
  /// Sets the identity to which memory and disk use are charged. The default is the client's IP.
  virtual void set_caller(std::string caller) = 0;
  /// Reserves an additional `bytes` of the server's memory budget until the response is sent.
  /// Blocks while the budget is exhausted, and throws HttpError(503) after the idle timeout.
  virtual void reserve_memory(std::uint64_t bytes) = 0;
  /// Shrinks or grows the memory reserved for this HTTP request to `bytes`. Growing blocks while
  /// the server's memory budget is exhausted, and throws HttpError(503) after the idle timeout.
  virtual void resize_reservation(std::uint64_t bytes) = 0;
  /// Throws HttpError(503) if the client has disconnected and other requests are waiting for this
  /// request's memory. Long-running handlers should call it periodically.
  virtual void abort_if_abandoned() = 0;
  /// Returns whether the client has closed its side of the connection. May be called from any
  /// thread while the request is being served.
  [[nodiscard]] virtual bool has_hung_up() const = 0;

  /// Reads the entire body and then reserves `factor` times its size from the memory budget.
  ///
  /// A large body is spilled to disk while it arrives, so that a slow client does not tie up
  /// memory. Data beyond the caller's disk quota is charged to the memory budget as it arrives.
  [[nodiscard]] std::string read_all(std::uint64_t bytes_max, std::uint64_t factor = 2);

 private:
  /// Returns the disk space reserved for spilling this HTTP request's data to temporary files.
  [[nodiscard]] virtual ByteShare& disk() = 0;
};

}  // namespace gradmill::http
