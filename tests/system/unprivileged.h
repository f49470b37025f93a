// Runs programs subject to file permissions, even if the tests run as root.
#pragma once

#include <string>
#include <vector>

#include "system/cluster.h"

namespace gradmill::system_test {

/// Runs programs as `nobody` if the tests run as root, and as the current user otherwise.
class Unprivileged {
 public:
  Unprivileged();
  /// Runs a gradmill program to completion in the root directory.
  [[nodiscard]] Ended run(const std::string& program,
                          const std::vector<std::string>& arguments) const;
  /// Makes the user the owner of a file or directory.
  void own(const std::string& path) const;

 private:
  ScratchDirectory programs_;  // Copies, since the build directory may be unreadable.
  bool by_setpriv_;
};

}  // namespace gradmill::system_test
