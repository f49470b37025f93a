// Reads the log of a server that runs as a child process.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "base/descriptor.h"

namespace gradmill::client {

/// A pipe for the stderr of a child process. Not thread-safe.
class LogPipe {
 public:
  /// Throws OutOfResources if there are too many open files.
  LogPipe();

  /// Hands over the write end. The caller must close it once the child has started.
  [[nodiscard]] Descriptor take_write_end() { return std::move(write_end_); }
  /// Waits for a line and returns it without its newline. Returns nullopt once the child has
  /// exited.
  [[nodiscard]] std::optional<std::string> next_line() const;

 private:
  Descriptor read_end_;
  Descriptor write_end_;
};

}  // namespace gradmill::client
