#include "coordinator/store/history_readers.h"

#include <algorithm>
#include <map>
#include <string>

namespace gradmill::coordinator {

std::vector<RoundReport> HistoryReaders::rounds(std::uint64_t job,
                                                std::uint32_t after,
                                                std::uint32_t last,
                                                RoundColumns columns) {
  constexpr std::uint32_t kOfTurn = 500;
  // One long read at a time, or a crowd would all have theirs half done, and in memory.
  const auto turn = last - after > kOfTurn ? long_reads_.await_turn(std::to_string(job)) : nullptr;
  std::map<std::uint32_t, RoundReport> known;
  for (std::uint32_t done = after; done < last; done += kOfTurn) {
    known.merge(
        borrow(of_rounds_, job)->rounds(job, done, std::min(last, done + kOfTurn), columns));
  }
  std::vector<RoundReport> reports;
  for (std::uint32_t round = after + 1; round <= last; ++round) {
    known[round].round = round;
    reports.push_back(std::move(known[round]));
  }
  return reports;
}

std::vector<JobEvent> HistoryReaders::events(std::uint64_t job,
                                             std::uint64_t after,
                                             std::uint32_t limit) {
  return borrow(of_events_, job)->events(job, after, limit);
}

std::uint64_t HistoryReaders::before_last_events(std::uint64_t job, std::uint32_t count) {
  return borrow(of_events_, job)->before_last_events(job, count);
}

std::shared_ptr<DatabaseReader> HistoryReaders::borrow(SharedReader& shared, std::uint64_t job) {
  const std::shared_ptr<void> turn = shared.line.await_turn(std::to_string(job));
  if (!shared.reader) {
    shared.reader = open_();
  }
  return {turn, shared.reader.get()};
}

}  // namespace gradmill::coordinator
