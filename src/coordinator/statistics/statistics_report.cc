#include "coordinator/statistics/statistics_report.h"

#include <cstdint>

namespace gradmill::coordinator {
namespace {

wire::DurationStatistics report_durations(const DurationStatistics& durations) {
  wire::DurationStatistics report;
  report.__set_mean(durations.mean);
  report.__set_sd(durations.sd);
  report.__set_p50(durations.p50);
  report.__set_p90(durations.p90);
  report.__set_p95(durations.p95);
  report.__set_p99(durations.p99);
  return report;
}

}  // namespace

wire::QueryStatistics report_queries(const QueryStatistics& queries) {
  wire::QueryStatistics report;
  report.queries = static_cast<std::int64_t>(queries.queries);
  report.rows = static_cast<std::int64_t>(queries.rows);
  report.seconds = queries.seconds;
  report.queries_per_second = queries.queries_per_second;
  report.rows_per_second = queries.rows_per_second;
  if (queries.queries > 0) {
    report.queue_seconds = report_durations(queries.queue);
    report.compute_seconds = report_durations(queries.compute);
    report.total_seconds = report_durations(queries.total);
  }
  return report;
}

}  // namespace gradmill::coordinator
