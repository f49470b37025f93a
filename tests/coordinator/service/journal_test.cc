#include "coordinator/service/journal.h"

#include <atomic>
#include <chrono>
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

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;
using testing::ThrowsMessage;

class JournalTest : public testing::Test {
 protected:
  using IfBlocked = Journal::IfBlocked;

  JournalTest() {
    spdlog::set_level(spdlog::level::off);
    journal_.start();
  }

  void add_node(std::uint16_t ticket) { journal_.add(ticket, NodeAdded{{"node", ticket}}); }
  /// Leaves the commit of ticket 1 in progress until the store is released.
  void block_first_commit() {
    store_.held = true;
    add_node(1);
    store_.has_held.wait(false);
  }
  void await_ticket(std::uint64_t ticket) {
    for (std::uint64_t seen = saved_; seen < ticket; seen = saved_) {
      saved_.wait(seen);
    }
  }
  void remove_job(IfBlocked if_blocked) {
    journal_.transact(if_blocked, [this] {
      return Journal::Transaction{{JobRemoved{"job"}}, [this] { ++removals_; }};
    });
  }

  std::atomic<std::uint64_t> saved_ = 0;
  std::atomic<int> removals_ = 0;
  std::vector<std::size_t> batch_sizes_;
  MemoryStore store_;
  Journal journal_{
      store_,
      {.complete = [this](std::vector<Record>& batch) { batch_sizes_.push_back(batch.size()); },
       .discarded = [] {},
       .saved =
           [this](std::uint64_t ticket) {
             saved_ = ticket;
             saved_.notify_all();
           },
       .committed = [](std::span<const Record> /*records*/) {},
       .failed = [] {}}};
};

TEST_F(JournalTest, GroupsTheRecordsThatArriveDuringACommit) {
  block_first_commit();
  add_node(2);
  add_node(3);
  EXPECT_EQ(saved_, 0U);
  store_.release();
  await_ticket(3);
  EXPECT_THAT(batch_sizes_, ElementsAre(1, 2));
  EXPECT_THAT(store_.load().nodes, SizeIs(3));
}

TEST_F(JournalTest, DrainsTheQueueIfStoppedDuringACommit) {
  block_first_commit();
  add_node(2);
  std::thread stopper([this] { journal_.stop(); });
  EXPECT_FALSE(journal_.flush());  // Returns when the stop begins.
  store_.release();
  stopper.join();
  EXPECT_EQ(saved_, 2U);
}

TEST_F(JournalTest, RetriesInOrderUntilThereIsDiskSpace) {
  store_.full = true;
  add_node(1);
  EXPECT_FALSE(journal_.flush());
  EXPECT_THAT(journal_.failure().value().what(), HasSubstr("No space left"));
  journal_.add(2, NodeRemoved{{"node", 1}});
  store_.full = false;
  await_ticket(2);
  EXPECT_THAT(batch_sizes_, ElementsAre(1, 1)) << "a batch is not changed for its retry";
  EXPECT_THAT(store_.load().nodes, IsEmpty());
  EXPECT_FALSE(journal_.failure());
}

TEST_F(JournalTest, OnlyDeletionsOvertakeAFailedBatch) {
  store_.full = true;
  add_node(1);
  EXPECT_FALSE(journal_.flush());
  EXPECT_THROW(remove_job(IfBlocked::kRefuse), Error);
  remove_job(IfBlocked::kOvertake);
  EXPECT_EQ(removals_, 1);
  EXPECT_TRUE(journal_.failure());
}

TEST_F(JournalTest, ARefusalForDiskSpaceBlocksNoTransaction) {
  store_.at_reserve = true;
  add_node(1);
  EXPECT_FALSE(journal_.flush());
  const auto add_another = [] { return Journal::Transaction{{NodeAdded{{"node", 9}}}, [] {}}; };
  EXPECT_THROW(journal_.transact(IfBlocked::kRefuse, add_another), OutOfDiskSpace);
  remove_job(IfBlocked::kRefuse);
  EXPECT_TRUE(journal_.failure());
  journal_.add(2, NodeRemoved{{"node", 1}});
  store_.at_reserve = false;
  await_ticket(2);
  EXPECT_THAT(store_.load().nodes, IsEmpty());
  EXPECT_FALSE(journal_.failure());
}

TEST_F(JournalTest, RetriesAFailedTransactionBeforeAnythingElse) {
  store_.loses_acknowledgements = true;
  EXPECT_THROW(remove_job(IfBlocked::kOvertake), NotDurableYet);
  add_node(1);
  EXPECT_THAT([&] { remove_job(IfBlocked::kOvertake); },
              ThrowsMessage<Error>(testing::StrEq("the database is unavailable")));
  EXPECT_EQ(removals_, 0);
  EXPECT_THAT(store_.load().nodes, IsEmpty());
  store_.loses_acknowledgements = false;
  await_ticket(1);
  EXPECT_EQ(removals_, 1);
}

TEST(CommitDelay, AppliesOnlyToRecordsThatNoClientAwaits) {
  const auto delay_of_round = [](std::uint32_t round) {
    return commit_delay(JobCommitted{"job", {{.kind = "training", .round = round, .rounds = 3}}})
        .count();
  };
  EXPECT_GT(delay_of_round(2), 0);
  EXPECT_EQ(delay_of_round(3), 0);
  EXPECT_GT(commit_delay(JobLogged{}).count(), delay_of_round(2));
  EXPECT_EQ(commit_delay(ResultTaken{"job"}).count(), 0);
}

TEST_F(JournalTest, NeverRunsATimedOutTransaction) {
  block_first_commit();
  EXPECT_THAT([&] { remove_job(IfBlocked::kRefuse); },
              ThrowsMessage<Error>(HasSubstr("changed nothing")));
  store_.release();
  remove_job(IfBlocked::kRefuse);
  EXPECT_EQ(removals_, 1);
}

TEST_F(JournalTest, FlushesWhenItStops) {
  add_node(1);
  await_ticket(1);
  JobEvent event;
  event.sequence = 1;
  journal_.add(0, JobLogged{"job", event});
  journal_.stop();
  EXPECT_THAT(store_.events("job", 0, 10), SizeIs(1));
  EXPECT_THROW(remove_job(IfBlocked::kRefuse), Error);
}

}  // namespace
}  // namespace gradmill::coordinator
