// The exception that gradmill throws.
#pragma once

#include <memory>
#include <stdexcept>
#include <string>

#include "gradmill/diagnostic.h"

namespace gradmill {

/// The category of an error. The programs map it to an exit code or an HTTP status.
enum class ErrorCode {
  kInvalidInput,  ///< The input or usage is wrong; the message names the cause.
  kFailed,        ///< The operation was attempted and failed.
  kCancelled,     ///< The caller stopped the operation.
  kUnreachable,   ///< A peer could not be reached, or the connection broke.
  kNotAllowed,    ///< The caller lacks permission.
  kNotFound,      ///< There is no such job, node, model or file.
  kUnavailable,   ///< The same request may succeed later.
};

/// A failure with a one-line message for users. Immutable.
class Error : public std::runtime_error {
 public:
  Error(ErrorCode code, const std::string& message) : std::runtime_error(message), code_(code) {}
  /// Keeps the structure of the cause. what() spells its options as on the command line.
  Error(ErrorCode code, const Diagnostic& cause)
      : std::runtime_error(cause.text()),
        code_(code),
        cause_(std::make_shared<const Diagnostic>(cause)) {}
  /// Adds a message for the local log. Unlike `message`, it is never sent to a peer, so it may
  /// contain paths.
  Error(ErrorCode code, const std::string& message, const std::string& log_message)
      : std::runtime_error(message),
        code_(code),
        log_message_(std::make_shared<const std::string>(log_message)) {}

  [[nodiscard]] ErrorCode code() const noexcept { return code_; }
  /// Returns the cause. For an unclassified error, only its message is set.
  [[nodiscard]] Diagnostic diagnostic() const {
    return cause_ == nullptr ? Diagnostic{.message = what()} : *cause_;
  }
  [[nodiscard]] std::string log_message() const {
    return log_message_ == nullptr ? what() : *log_message_;
  }

 private:
  ErrorCode code_;
  std::shared_ptr<const Diagnostic> cause_;
  std::shared_ptr<const std::string> log_message_;
};

}  // namespace gradmill
