// Running other programs.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

#include "base/descriptor.h"

namespace gradmill::program {

/// Owns a child process.
///
/// The child runs in "/" and in its own process group, so Ctrl-C reaches only the parent. It
/// receives SIGTERM if the creating thread exits. Only terminate() may be called by other threads.
class ChildProcess {
 public:
  /// Starts the executable words[0] with the remaining words as arguments, and redirects its stderr
  /// to `log`. Adds the NAME=VALUE entries of `variables` to its environment. Throws Error(kFailed)
  /// if the process cannot be started.
  ChildProcess(std::vector<std::string> words,
               const Descriptor& log,
               std::vector<std::string> variables = {});
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;
  /// Terminates the child and waits for it to exit, unless wait() has already been called.
  ~ChildProcess();

  /// Sends SIGTERM to the child. Must not be called after wait().
  void terminate() const;
  /// Waits for the child to exit and returns its exit code, or 1 if a signal killed it.
  int wait();
  /// Returns the signal that killed the child, or 0. Call it after wait().
  [[nodiscard]] int fatal_signal() const { return fatal_signal_; }

 private:
  pid_t id_ = 0;
  int fatal_signal_ = 0;
};

/// Returns the path from which this program was loaded, even if the file has since been replaced.
[[nodiscard]] std::string own_executable();
/// Returns the path of the program `name` in the directory of own_executable().
[[nodiscard]] std::string sibling_executable(const std::string& name);

/// Replaces this process with the executable words[0], adding the NAME=VALUE entries of `variables`
/// to the environment. Only the standard streams stay open. Throws Error(kFailed) on failure.
[[noreturn]] void replace_process(std::vector<std::string> words,
                                  std::vector<std::string> variables = {});

/// Opens a URL in the default browser. Does nothing if there is no graphical desktop.
void open_in_browser(const std::string& url);

}  // namespace gradmill::program
