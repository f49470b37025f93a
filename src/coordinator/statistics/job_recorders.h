// Task statistics per job.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "coordinator/scheduler/query_statistics.h"
#include "coordinator/statistics/query_recorder.h"

namespace gradmill::coordinator {

/// Not thread-safe: the scheduler's lock guards it.
class JobRecorders {
 public:
  /// Records a finished task of an unfinished job.
  void add(const std::string& job, const QueryTiming& timing, TimePoint now);
  /// Freezes an ended job's statistics and frees its histograms.
  const QueryStatistics& end(const std::string& job, TimePoint now);
  /// Loads the stored statistics of an ended job.
  void restore(const std::string& job, const QueryStatistics& statistics);
  void forget(const std::string& job);
  /// Returns nullopt if nothing was recorded for the job.
  [[nodiscard]] std::optional<QueryStatistics> statistics(const std::string& job,
                                                          TimePoint now) const;

 private:
  std::map<std::string, QueryRecorder> running_;
  std::map<std::string, QueryStatistics> ended_;
};

}  // namespace gradmill::coordinator
