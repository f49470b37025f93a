// One-time process setup for Thrift, and rate-limited logging.
#pragma once

#include <string_view>

namespace gradmill::rpc {

/// Ignores SIGPIPE, so that writing to a closed connection does not kill the process. Idempotent
/// and thread-safe; Server and Connection call it automatically.
void ignore_sigpipe();

/// Redirects Thrift's diagnostics from stderr to the debug log, with a rate limit so that peers
/// cannot flood it. Idempotent and thread-safe; Server and Connection call it automatically.
void redirect_thrift_output();

/// Logs a warning, dropping messages beyond five per second. `text` may be untrusted: it is
/// truncated, and the log replaces unprintable characters. Thread-safe.
void warn_rate_limited(std::string_view text) noexcept;

/// Logs a debug message that a peer can trigger. Like warn_rate_limited(), but with a separate
/// rate limit.
void debug_rate_limited(std::string_view text) noexcept;

}  // namespace gradmill::rpc
