// Latency and throughput statistics in constant memory.
#pragma once

#include <cstdint>

#include "base/time.h"
#include "coordinator/scheduler/query_statistics.h"
#include "coordinator/statistics/duration_sketch.h"
#include "coordinator/statistics/rate_window.h"

namespace gradmill::coordinator {

/// The timing of a completed query: a task or a prediction request.
struct QueryTiming {
  Duration queue{};    ///< From becoming ready to being sent to a node.
  Duration compute{};  ///< As measured by the node.
  Duration total{};    ///< From becoming ready to the result.
  std::uint64_t rows = 0;
};

/// Not thread-safe.
class QueryRecorder {
 public:
  /// Records a query that completed at `now`.
  void add(const QueryTiming& timing, TimePoint now);
  [[nodiscard]] QueryStatistics statistics(TimePoint now) const;

 private:
  std::uint64_t queries_ = 0;
  std::uint64_t rows_ = 0;
  TimePoint begun_{};  // The arrival of the first query.
  TimePoint ended_{};  // The completion of the last query.
  RateWindow recent_queries_;
  RateWindow recent_rows_;
  DurationSketch queue_;
  DurationSketch compute_;
  DurationSketch total_;
};

}  // namespace gradmill::coordinator
