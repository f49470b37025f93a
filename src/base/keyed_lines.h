// A line of its own for each of any number of things.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "base/fair_line.h"

namespace gradmill {

/// One at a time for each key, as in a FairLine. A key for which nobody waits takes no memory.
/// Thread-safe.
template <class Key>
class KeyedLines {
 public:
  using Clock = FairLine::Clock;

  /// Null if the turn does not come before `deadline`. It ends with its last owner.
  [[nodiscard]] std::shared_ptr<void> await_turn(
      const Key& key,
      Clock::time_point deadline = Clock::time_point::max(),
      const std::string& caller = "") {
    const auto held = std::make_shared<Held>();
    held->line = line_of(key);
    held->turn = held->line->await_turn(caller, deadline);
    return held->turn == nullptr ? nullptr : held;
  }

 private:
  struct Held {
    std::shared_ptr<FairLine> line;
    std::shared_ptr<void> turn;  // Ends before its line does.
  };

  [[nodiscard]] std::shared_ptr<FairLine> line_of(const Key& key) {
    const std::lock_guard lock(mutex_);
    std::erase_if(lines_, [](const auto& one) { return one.second.expired(); });
    std::shared_ptr<FairLine> line = lines_[key].lock();
    if (line == nullptr) {
      lines_[key] = line = std::make_shared<FairLine>();
    }
    return line;
  }

  std::mutex mutex_;
  std::map<Key, std::weak_ptr<FairLine>> lines_;  // guarded by mutex_
};

}  // namespace gradmill
