// The rounds and events of jobs, for any number of threads.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "base/fair_line.h"
#include "coordinator/core/record.h"
#include "coordinator/store/sqlite/database_reader.h"

namespace gradmill::coordinator {

/// Jobs, which go by their numbers here, take turns, so that the many readers of one hold up nobody
/// who asks for another. Thread-safe. All calls throw as DatabaseReader and `open` do.
class HistoryReaders {
 public:
  using Open = std::function<std::unique_ptr<DatabaseReader>()>;

  /// `open` is not called before the first read.
  explicit HistoryReaders(Open open) : open_(std::move(open)) {}

  /// Rounds `after` + 1 to `last`; of one whose row is damaged, its number alone.
  [[nodiscard]] std::vector<RoundReport> rounds(std::uint64_t job,
                                                std::uint32_t after,
                                                std::uint32_t last,
                                                RoundColumns columns);
  /// As DatabaseReader::events().
  [[nodiscard]] std::vector<JobEvent> events(std::uint64_t job,
                                             std::uint64_t after,
                                             std::uint32_t limit);
  /// As JobStore::before_last_events().
  [[nodiscard]] std::uint64_t before_last_events(std::uint64_t job, std::uint32_t count);

 private:
  struct SharedReader {
    FairLine line;
    std::unique_ptr<DatabaseReader> reader;  // his whose turn it is
  };

  /// Waits for the job's turn, which lasts as long as the result.
  [[nodiscard]] std::shared_ptr<DatabaseReader> borrow(SharedReader& shared, std::uint64_t job);

  const Open open_;
  FairLine long_reads_;
  SharedReader of_rounds_;
  SharedReader of_events_;  // Which are short, and need not wait for rounds.
};

}  // namespace gradmill::coordinator
