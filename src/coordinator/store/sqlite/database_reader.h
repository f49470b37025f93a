// Reads what happened to jobs.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <soci/soci.h>

#include "coordinator/core/job_event.h"
#include "coordinator/core/record.h"

namespace gradmill::coordinator {

/// What is read of a round.
enum class RoundColumns : std::uint8_t { kFigures, kWithTasks };

/// Reads what happened to jobs while a Database of the same file is written to, and leaves out what
/// has a wrong checksum. For one thread.
class DatabaseReader {
 public:
  explicit DatabaseReader(const std::string& path);
  /// Rounds `after` + 1 to `last`.
  [[nodiscard]] std::map<std::uint32_t, RoundReport> rounds(std::uint64_t job,
                                                            std::uint32_t after,
                                                            std::uint32_t last,
                                                            RoundColumns columns);
  /// At most `limit` events after `after`.
  [[nodiscard]] std::vector<JobEvent> events(std::uint64_t job,
                                             std::uint64_t after,
                                             std::uint32_t limit);
  /// As JobStore::before_last_events().
  [[nodiscard]] std::uint64_t before_last_events(std::uint64_t job, std::uint32_t count);

 private:
  soci::session session_;
};

}  // namespace gradmill::coordinator
