// How many threads have lately come to work at one loop.
#pragma once

#include <algorithm>
#include <utility>

namespace gradmill::ml {

/// Where processors are fewer than threads, or busy, most threads never get a piece. Work that
/// costs more the finer it is cut should then not be cut for all of them. Not thread-safe.
class Turnout {
 public:
  /// At first all `threads` are expected.
  explicit Turnout(int threads) : before_(threads) {}

  /// So many threads had a piece of one loop, the caller among them.
  void add(int came) {
    lately_ = std::max(lately_, came);
    if (++loops_ == kLoops) {
      before_ = std::exchange(lately_, 1);
      loops_ = 0;
    }
  }

  /// Twice the most that came to one of the last loops, so that more can show that they would.
  [[nodiscard]] int parts() const { return 2 * std::max(before_, lately_); }

  /// A loop is remembered for at least so many: most are too short for all threads to wake.
  static constexpr int kLoops = 32;

 private:
  int before_;
  int lately_ = 1;
  int loops_ = 0;
};

}  // namespace gradmill::ml
