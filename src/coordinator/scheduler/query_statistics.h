// Query latency and throughput.
#pragma once

#include <cstdint>

namespace gradmill {

/// Summarises durations in seconds. Quantiles are within 2 %; the mean and the sample standard
/// deviation are exact.
struct DurationStatistics {
  double mean = 0;
  double sd = 0;
  double p50 = 0;
  double p90 = 0;
  double p95 = 0;
  double p99 = 0;

  friend bool operator==(const DurationStatistics&, const DurationStatistics&) = default;
};

/// Summarises completed queries: a job's tasks, or prediction requests.
struct QueryStatistics {
  std::uint64_t queries = 0;
  std::uint64_t rows = 0;
  double seconds = 0;  ///< From the first arrival to the last response.
  // Over the last 10 s, or since the first query arrived.
  double queries_per_second = 0;
  double rows_per_second = 0;
  DurationStatistics queue;    ///< From becoming ready to being sent to a node.
  DurationStatistics compute;  ///< As the node measured it.
  DurationStatistics total;    ///< From becoming ready to the response.

  friend bool operator==(const QueryStatistics&, const QueryStatistics&) = default;
};

}  // namespace gradmill
