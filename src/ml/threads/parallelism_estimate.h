// An estimate of how many threads are actually available to parallel loops.
#pragma once

#include <algorithm>
#include <utility>

namespace gradmill::ml {

/// Tracks how many threads took part in recent parallel loops. When the CPUs are oversubscribed,
/// most threads never claim any work, so splitting a loop for all of them only adds overhead. Not
/// thread-safe.
class ParallelismEstimate {
 public:
  /// Creates an estimate of the available parallelism, initially assuming all `threads` threads.
  explicit ParallelismEstimate(int threads) : previous_peak_(threads) {}

  /// Records how many threads, including the calling thread, took part in one parallel loop.
  void add(int participants) {
    current_peak_ = std::max(current_peak_, participants);
    if (++loops_ == kLoops) {
      previous_peak_ = std::exchange(current_peak_, 1);
      loops_ = 0;
    }
  }

  /// Returns how many parts to split the next parallel loop into: twice the recent peak thread
  /// count, so that the estimate can grow when more threads become available.
  [[nodiscard]] int parts() const { return 2 * std::max(previous_peak_, current_peak_); }

  /// The number of parallel loops over which the peak count of active threads is measured. A single
  /// loop is not enough, because most loops end before all threads wake.
  static constexpr int kLoops = 32;

 private:
  int previous_peak_;
  int current_peak_ = 1;
  int loops_ = 0;
};

}  // namespace gradmill::ml
