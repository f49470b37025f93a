// How long queries took.
#pragma once

#include <cstdint>

namespace gradmill {

/// Of durations, in seconds. Quantiles are within 2 %; the mean and the standard deviation (of a
/// sample) are exact.
struct DurationStatistics {
  double mean = 0;
  double sd = 0;
  double p50 = 0;
  double p90 = 0;
  double p95 = 0;
  double p99 = 0;

  friend bool operator==(const DurationStatistics&, const DurationStatistics&) = default;
};

/// Of queries that were answered: tasks of a job, or requests for predictions.
struct QueryStatistics {
  std::uint64_t queries = 0;
  std::uint64_t rows = 0;
  double seconds = 0;  ///< From when the first one came to the last answer.
  // Over the last 10 s, or since the first query came.
  double queries_per_second = 0;
  double rows_per_second = 0;
  DurationStatistics queue;    ///< From when it could go to a node until it went.
  DurationStatistics compute;  ///< As the node measured it.
  DurationStatistics total;    ///< From when it could go to a node to the answer.

  friend bool operator==(const QueryStatistics&, const QueryStatistics&) = default;
};

}  // namespace gradmill
