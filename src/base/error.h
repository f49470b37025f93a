// Internal subclasses of Error, and helpers.
#pragma once

#include <memory>
#include <new>
#include <stdexcept>
#include <string>

#include "base/diagnostic.h"
#include "base/out_of_memory.h"
#include "gradmill/error.h"

namespace gradmill {

/// Returns a description of the current exception that is safe to send to a peer. Call it only in a
/// catch block.
[[nodiscard]] inline std::string message_for_peers() {
  try {
    throw;
  } catch (const Error& error) {
    return error.what();
  } catch (const std::bad_alloc&) {
    return kOutOfMemoryAdvice;
  } catch (...) {
    return "internal error";
  }
}

/// A kUnreachable because nothing listens on the port: the process is gone, not slow or
/// partitioned.
class ConnectionRefused final : public Error {
 public:
  explicit ConnectionRefused(const std::string& message)
      : Error(ErrorCode::kUnreachable, message) {}
};

/// A kUnavailable because this process lacks memory or file descriptors. The peer is not at fault.
class OutOfResources final : public Error {
 public:
  explicit OutOfResources(const std::string& message) : Error(ErrorCode::kUnavailable, message) {}
};

/// A kUnavailable because the peer ran out of memory. Unlike a full cache or queue, this may be
/// permanent.
class PeerOutOfMemory final : public Error {
 public:
  explicit PeerOutOfMemory(const std::string& message) : Error(ErrorCode::kUnavailable, message) {}
};

/// Shorthand for the most common error.
[[nodiscard]] inline Error invalid_input(const std::string& message) {
  return {ErrorCode::kInvalidInput, message};
}
[[nodiscard]] inline Error invalid_input(const Diagnostic& cause) {
  return {ErrorCode::kInvalidInput, cause};
}

/// Returns the kInvalidInput for an unusable value of `option`, whose name has underscores.
[[nodiscard]] inline Error invalid_option(const std::string& option,
                                          const std::string& message,
                                          const Remedy& remedy = {}) {
  return invalid_input(
      Diagnostic{.code = "invalid_option", .option = option, .message = message, .remedy = remedy});
}

/// Returns `error` with "CONTEXT: " in front of its message.
[[nodiscard]] inline Error with_context(const std::string& context, const Error& error) {
  Diagnostic cause = error.diagnostic();
  cause.message.insert(0, context + ": ");
  return {error.code(), cause};
}

/// Throws invalid_input() unless `condition` holds.
inline void require_input(bool condition, const std::string& message) {
  if (!condition) {
    throw invalid_input(message);
  }
}

}  // namespace gradmill
