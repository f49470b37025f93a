// A child process that is connected to its parent by a socket.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include <sys/types.h>

#include "base/descriptor.h"

namespace gradmill::worker {

struct SubprocessOptions {
  std::vector<std::string> command{};  ///< The program, which is searched on PATH, and arguments.
  int channel = STDOUT_FILENO;         ///< The child's descriptor of the socket: 1 or 3.
  /// Prefixes of the NAME=VALUE entries that the child inherits, besides those that locate Python.
  /// Other variables may hold secrets.
  std::vector<std::string> inherited{};
  std::vector<std::string> variables{};  ///< Additional NAME=VALUE entries.
  std::function<void(const std::string& line)> on_stderr{};
};

/// Owns a child process, which inherits no descriptors. Unlike program::ChildProcess, it may
/// outlive the thread that created it. Not thread-safe.
class Subprocess {
 public:
  /// Throws Error(kFailed) if the process cannot be started.
  explicit Subprocess(SubprocessOptions options);
  Subprocess(const Subprocess&) = delete;
  Subprocess& operator=(const Subprocess&) = delete;
  ~Subprocess() { kill(); }

  [[nodiscard]] int channel() const noexcept { return channel_.get(); }
  /// Waits at most `timeout` for poll() `events` or a hangup on the channel, and returns whether
  /// one occurred. Returns early after reading from the child's stderr.
  [[nodiscard]] bool poll(short events, std::chrono::milliseconds timeout);
  /// Ends the child at once and returns its wait status. Idempotent.
  int kill() noexcept;
  /// Gives the child a second to exit, and kills it otherwise. Describes its exit code or signal
  /// and the last line of its stderr.
  std::string finish();

 private:
  void read_stderr();
  void end_line();

  std::function<void(const std::string&)> on_stderr_;
  Descriptor channel_;
  Descriptor stderr_;
  std::string partial_line_;
  std::string last_line_;
  pid_t id_ = 0;
  int status_ = 0;
};

}  // namespace gradmill::worker
