// The distribution of durations in bounded memory.
#pragma once

#include <chrono>
#include <memory>

#include "coordinator/scheduler/query_statistics.h"

namespace gradmill::coordinator {

/// A histogram with logarithmic bins from 10 ns to 100,000 s, whose quantiles are accurate to 2 %.
/// Quantiles outside that range are the observed minimum or maximum. Takes at most about 12 kB. Not
/// thread-safe.
class DurationSketch {
 public:
  DurationSketch();
  DurationSketch(DurationSketch&& other) noexcept;
  DurationSketch& operator=(DurationSketch&& other) noexcept;
  ~DurationSketch();

  /// Adds a duration; negative values count as zero.
  void add(std::chrono::nanoseconds duration);
  /// Returns all zeros if the histogram is empty.
  [[nodiscard]] DurationStatistics statistics() const;

 private:
  struct Cells;
  std::unique_ptr<Cells> cells_;
};

}  // namespace gradmill::coordinator
