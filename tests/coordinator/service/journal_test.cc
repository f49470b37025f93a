#include "coordinator/service/journal.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <future>
#include <mutex>
#include <span>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <spdlog/spdlog.h>

#include "base/error.h"
#include "coordinator/service/memory_store.h"

namespace gradmill::coordinator {
namespace {

using std::chrono::seconds;
using testing::ElementsAre;

JobEvent event_called(const std::string& name) {
  JobEvent event;
  event.sequence = 1;
  event.event = name;
  return event;
}

JobAdded job_called(const std::string& id) {
  JobAdded job;
  job.job = id;
  return job;
}

StateChanged end_called(const std::string& id) {
  StateChanged moved;
  moved.job = id;
  moved.state = JobState::kCancelled;
  return moved;
}

FitFinished fit_of(const std::string& job, std::uint32_t number) {
  FitFinished finished;
  finished.job = job;
  finished.fit.task.shard = number;
  return finished;
}

class JournalTest : public testing::Test {
 protected:
  JournalTest() {
    spdlog::set_level(spdlog::level::off);
    journal_.start();
  }

  /// Whether the record of this ticket becomes durable, within seconds.
  [[nodiscard]] bool saves(std::uint64_t ticket) {
    std::unique_lock lock(mutex_);
    return changed_.wait_for(lock, seconds(10), [&] { return is_saved(ticket); });
  }
  [[nodiscard]] bool is_saved(std::uint64_t ticket) const {
    return std::find(saved_.begin(), saved_.end(), ticket) != saved_.end();
  }
  [[nodiscard]] std::vector<std::uint64_t> saved() {
    const std::lock_guard lock(mutex_);
    return saved_;
  }
  void await_trouble_of(const std::string& job) {
    while (journal_.trouble_of(job).empty()) {
      journal_.flush(job);
    }
  }
  /// Adds the job "a", and 100 fits of it with the tickets 101 to 200 behind a commit that is held.
  void pile_up_fits() {
    store_.held = true;
    journal_.add(1, job_called("a"));
    store_.has_held.wait(false);
    for (std::uint32_t fit = 0; fit < 100; ++fit) {
      journal_.add(101 + fit, fit_of("a", fit));
    }
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<std::uint64_t> saved_;  // in order
  std::string given_up_ = "nobody";   // a job whose records are withdrawn
  MemoryStore store_;
  Journal journal_{store_,
                   {.saved =
                        [this](const std::vector<std::uint64_t>& tickets) {
                          const std::lock_guard lock(mutex_);
                          saved_.insert(saved_.end(), tickets.begin(), tickets.end());
                          changed_.notify_all();
                        },
                    .waits =
                        [this](const std::string& job) {
                          const std::lock_guard lock(mutex_);
                          if (job == given_up_ && !journal_.withdraw(job).empty()) {
                            journal_.add(9, end_called(job));
                          }
                        }}};
};

TEST_F(JournalTest, WritesWhatCameBeforeAStopDuringACommit) {
  std::unique_lock commit_cannot_end(mutex_);
  journal_.add(1, NodeAdded{{"a", 1}, NodeSource::kJoined});
  while (store_.load().nodes.empty()) {
    std::this_thread::yield();
  }
  journal_.add(2, NodeAdded{{"b", 2}, NodeSource::kAdded});
  std::thread stopper([this] { journal_.stop(); });
  for (std::string refusal; refusal != "the coordinator is stopping";) {
    try {
      journal_.flush("no job");
    } catch (const Error& error) {
      refusal = error.what();
    }
  }
  commit_cannot_end.unlock();
  stopper.join();
  EXPECT_THAT(saved(), ElementsAre(1, 2));
}

TEST_F(JournalTest, SaysWhatIsDurable) {
  journal_.add(1, NodeAdded{{"a", 1}, NodeSource::kJoined});
  journal_.add(2, NodeAdded{{"b", 2}, NodeSource::kAdded});
  EXPECT_TRUE(saves(2));
  EXPECT_EQ(store_.load().nodes.size(), 2U);
  EXPECT_EQ(journal_.trouble(), "");
}

TEST_F(JournalTest, TriesAgainInOrderUntilThereIsRoom) {
  store_.full = true;
  journal_.add(1, NodeAdded{{"a", 1}, NodeSource::kJoined});
  while (journal_.trouble().empty()) {
    journal_.flush("");
  }
  EXPECT_EQ(journal_.trouble(), "the state directory: No space left on device");
  journal_.add(2, NodeRemoved{{"a", 1}});
  store_.full = false;
  EXPECT_TRUE(saves(2));
  EXPECT_TRUE(store_.load().nodes.empty());
  EXPECT_EQ(journal_.trouble(), "");
}

TEST_F(JournalTest, WhatFindsNoRoomKeepsNoOtherJobWaiting) {
  store_.set_crowded("a");
  journal_.add(1, job_called("a"));
  journal_.add(2, end_called("a"));
  journal_.add(3, job_called("b"));
  journal_.add(4, NodeAdded{{"a", 1}, NodeSource::kJoined});
  EXPECT_TRUE(saves(3) && saves(4));
  await_trouble_of("a");
  journal_.add(5, end_called("b"));
  EXPECT_TRUE(saves(5));
  EXPECT_EQ(journal_.trouble_of("b"), "");
  EXPECT_EQ(journal_.trouble(), "");
  EXPECT_FALSE(is_saved(1) || is_saved(2));
  store_.set_crowded("none");
  EXPECT_TRUE(saves(2));
  EXPECT_EQ(journal_.trouble_of("a"), "");
}

TEST_F(JournalTest, LargeFilesAreWrittenWhileOtherJobsAreCommitted) {
  store_.set_large("a");
  store_.held_ahead = true;
  journal_.add(1, job_called("a"));
  journal_.add(2, end_called("a"));
  journal_.add(3, job_called("b"));
  EXPECT_TRUE(saves(3));
  journal_.flush("b");
  EXPECT_THAT(saved(), ElementsAre(3));
  store_.release_ahead();
  EXPECT_TRUE(saves(2));
  EXPECT_THAT(saved(), ElementsAre(3, 1, 2));
}

TEST_F(JournalTest, LargeFilesAreWrittenWhileThoseOfAnotherJobAre) {
  store_.set_large("a");
  store_.set_middling("b");
  store_.held_ahead = true;
  journal_.add(1, job_called("a"));
  journal_.add(2, job_called("b"));
  EXPECT_TRUE(saves(2));
  store_.release_ahead();
  EXPECT_TRUE(saves(1));
}

TEST_F(JournalTest, NoJobWaitsForAllFitsOfAnother) {
  pile_up_fits();
  journal_.add(2, job_called("b"));
  store_.release();
  EXPECT_TRUE(saves(200));
  std::vector<std::uint64_t> tickets = saved();
  EXPECT_EQ(std::find(tickets.begin(), tickets.end(), 2) - tickets.begin(), 1 + 16);
  std::erase(tickets, 2);
  EXPECT_EQ(tickets.size(), 101U);
  EXPECT_TRUE(std::is_sorted(tickets.begin(), tickets.end()));
}

TEST_F(JournalTest, JobsShareTheFitsOfACommit) {
  store_.held = true;
  journal_.add(1, job_called("first"));
  store_.has_held.wait(false);
  for (std::uint64_t job = 1; job <= 8; ++job) {
    journal_.add(0, job_called(std::to_string(job)));
    for (std::uint32_t fit = 1; fit <= 20; ++fit) {
      journal_.add(100 * job + fit, fit_of(std::to_string(job), fit));
    }
  }
  journal_.add(2, job_called("b"));
  store_.release();
  for (std::uint64_t job = 1; job <= 8; ++job) {
    EXPECT_TRUE(saves(100 * job + 20));
  }
  const std::vector<std::uint64_t> tickets = saved();
  EXPECT_EQ(std::find(tickets.begin(), tickets.end(), 2) - tickets.begin(), 1 + 16);
  EXPECT_EQ(tickets.size(), 2U + 8 * 20);
}

TEST_F(JournalTest, FitsGoInPartsAlsoInFrontOfLargeFiles) {
  pile_up_fits();
  store_.set_middling("a");
  RoundFinished round;
  round.job = "a";
  round.checkpoint.round = 1;
  journal_.add(201, round);
  std::size_t most = 0;  // The writer's, until it has stopped.
  store_.committed = [&, before = std::size_t{0}]() mutable {
    const std::size_t now = saved().size();
    most = std::max(most, now - std::exchange(before, now));
  };
  store_.release();
  EXPECT_TRUE(saves(201));
  journal_.add(202, end_called("a"));
  journal_.stop();
  EXPECT_EQ(most, 16U);
}

TEST_F(JournalTest, WeightsBehindFitsAreWrittenAheadThoughTheJobEndsMeanwhile) {
  RoundFinished round;
  round.job = "a";
  int calls = 0;  // These two are of one thread at a time.
  int rounds = 0;
  store_.written_ahead = [&](std::span<const Record> records) {
    for (const Record& record : records) {
      rounds += std::holds_alternative<RoundFinished>(record) ? 1 : 0;
    }
    if (++calls == 1) {
      for (std::uint32_t fit = 0; fit < 100; ++fit) {
        journal_.add(101 + fit, fit_of("a", fit));
      }
      journal_.add(201, round);
    } else if (calls == 2) {
      journal_.add(202, end_called("a"));
    }
  };
  journal_.add(1, job_called("a"));
  store_.set_middling("a");
  journal_.add(2, round);
  EXPECT_TRUE(saves(202));
  journal_.stop();
  EXPECT_EQ(rounds, 2);
}

TEST_F(JournalTest, TheEndOfAJobWaitsForNoneOfItsFits) {
  pile_up_fits();
  journal_.add(201, end_called("a"));
  journal_.add(202, job_called("b"));
  store_.release();
  EXPECT_TRUE(saves(202));
  const std::vector<std::uint64_t> tickets = saved();
  EXPECT_EQ(tickets.size(), 103U);
  EXPECT_EQ(tickets.back(), 202U);
}

TEST_F(JournalTest, FitsThatWerePutOffAreWrittenWhenItStops) {
  pile_up_fits();
  store_.release();
  EXPECT_TRUE(saves(101));
  journal_.stop();
  EXPECT_EQ(saved().size(), 101U);
}

TEST_F(JournalTest, ThatAResultWasTakenDoesNotWaitAsEventsDo) {
  journal_.add(1, job_called("a"));
  EXPECT_TRUE(saves(1));
  const auto start = std::chrono::steady_clock::now();
  for (std::uint64_t ticket = 2; ticket < 7; ++ticket) {
    journal_.add(ticket, ResultTaken{"a"});
    EXPECT_TRUE(saves(ticket));
  }
  EXPECT_LT(std::chrono::steady_clock::now() - start, seconds(4)) << "events wait a second each";
}

TEST_F(JournalTest, ARecordThatComesBackIsBeforeThoseOfItsJobThatCameMeanwhile) {
  store_.set_large("a");
  store_.set_crowded("a");
  journal_.add(1, job_called("a"));
  await_trouble_of("a");
  store_.held_ahead = true;
  journal_.add(2, end_called("a"));
  journal_.add(3, JobRemoved{"a"});
  journal_.add(4, job_called("a"));
  store_.set_crowded("none");
  store_.release_ahead();
  EXPECT_TRUE(saves(4));
  EXPECT_THAT(saved(), ElementsAre(1, 2, 3, 4));
}

TEST_F(JournalTest, WhatWaitsForRoomCanBeWithdrawn) {
  journal_.add(1, job_called("a"));
  EXPECT_TRUE(saves(1));
  store_.set_large("a");
  store_.full_ahead = true;
  RoundFinished round;
  round.job = "a";
  journal_.add(2, round);
  await_trouble_of("a");
  {
    const std::lock_guard lock(mutex_);
    given_up_ = "a";
  }
  EXPECT_TRUE(saves(9));
  EXPECT_THAT(saved(), ElementsAre(1, 9));
  EXPECT_EQ(journal_.trouble_of("a"), "");
  EXPECT_TRUE(store_.rounds("a", 0, 9).empty());
}

TEST_F(JournalTest, TheRemovalOfAnEarlierJobOfTheSameNameIsNotWithdrawn) {
  store_.full = store_.without_reserve = true;
  journal_.add(1, JobRemoved{"a"});
  await_trouble_of("a");
  journal_.add(2, job_called("a"));
  std::vector<std::uint64_t> withdrawn;
  while (withdrawn.empty()) {  // A writer has the records now and then.
    withdrawn = journal_.withdraw("a");
  }
  EXPECT_THAT(withdrawn, ElementsAre(2));
  store_.full = false;
  EXPECT_TRUE(saves(1));
}

TEST_F(JournalTest, RunsWorkAfterWhatCameBefore) {
  journal_.add(0, JobLogged{"job", event_called("first")});
  std::size_t events = 0;
  journal_.flush("job");
  journal_.run([&] { events = store_.events("job", 0, 10).size(); });
  EXPECT_EQ(events, 1U);
  EXPECT_THROW(journal_.run([] { throw Error(ErrorCode::kFailed, "no"); }), Error);
}

TEST_F(JournalTest, WorkThatDoesNotGetItsTurnIsNeverDone) {
  store_.held = true;
  journal_.add(1, NodeAdded{{"a", 1}, NodeSource::kJoined});
  bool is_done = false;
  EXPECT_THROW(journal_.run([&] { is_done = true; }), Error);
  store_.release();
  journal_.run([] {});
  EXPECT_FALSE(is_done);
}

TEST_F(JournalTest, WhoFlushesAJobWithoutRecordsWaitsBehindNoWork) {
  std::promise<void> begun;
  std::promise<void> flushed;
  const std::jthread worker([&] {
    journal_.run([&] {
      begun.set_value();
      flushed.get_future().wait();
    });
  });
  begun.get_future().wait();
  journal_.add(1, job_called("other"));
  EXPECT_NO_THROW(journal_.flush("ended"));
  flushed.set_value();
}

TEST_F(JournalTest, WritesWhatIsLeftWhenItStops) {
  journal_.add(0, JobLogged{"job", event_called("last")});
  journal_.stop();
  EXPECT_EQ(store_.events("job", 0, 10).size(), 1U);
  EXPECT_THROW(journal_.run([] {}), Error);
}

}  // namespace
}  // namespace gradmill::coordinator
