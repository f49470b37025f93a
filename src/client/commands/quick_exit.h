// Makes Ctrl-C end a command promptly, during work that has nothing to save.
#pragma once

#include <thread>

#include "client/report/console.h"

namespace gradmill::client {

/// While this exists, the process deletes its staging directories and exits shortly after Ctrl-C,
/// unless the work ends first. `console` must outlive it.
class QuickExit {
 public:
  explicit QuickExit(const Console& console);

 private:
  std::jthread watcher_;
};

}  // namespace gradmill::client
