// Another program, which ends with this one.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

#include "base/descriptor.h"

namespace gradmill::program {

/// It runs in the root folder and in a group of its own, so that Ctrl-C is for its parent alone,
/// and gets SIGTERM if the thread that made it ends first. For one thread, but for terminate().
class ChildProcess {
 public:
  /// `words` begin with the path of the program; its stderr goes to `log`. Throws Error(kFailed).
  ChildProcess(std::vector<std::string> words, const Descriptor& log);
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;
  /// Terminates it unless wait() was called, and waits for that.
  ~ChildProcess();

  /// Sends SIGTERM; not after wait().
  void terminate() const;
  /// Its exit code, once it has one; 1 if a signal ended it.
  int wait();

 private:
  pid_t id_ = 0;
};

/// Shows an address in the user's browser, if there is a desktop.
void open_in_browser(const std::string& url);

}  // namespace gradmill::program
