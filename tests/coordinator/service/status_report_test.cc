// What is told of rounds, and which ended jobs a rule lets go, when the clock on the wall is not
// what it was.
#include "coordinator/service/status_report.h"

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <thrift/protocol/TBinaryProtocol.h>
#include <thrift/transport/TTransportUtils.h>

#include "protocol/specification_check.h"

namespace gradmill::coordinator {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

constexpr std::int64_t kHourMs = 3'600'000;
constexpr std::int64_t kBefore = 1'000 * kHourMs;  ///< When the last start ended its jobs.

/// What rpc lets through, less the names around an answer.
constexpr std::uint32_t kMessageBytes = (8U << 20U) - 1000;

std::uint32_t size_of_message(const wire::JobStatus& status) {
  apache::thrift::protocol::TBinaryProtocol nowhere(
      std::make_shared<apache::thrift::transport::TNullTransport>());
  return status.write(&nowhere);
}

TEST(ReportsOfRounds, WithoutManyShardsGoInParts) {
  constexpr std::int32_t kRounds = 10'000;
  std::vector<RoundReport> rounds(kRounds);
  for (std::uint32_t n = 0; n < kRounds; ++n) {
    rounds[n].round = n + 1;
    rounds[n].missing.assign(500, 7);
  }
  std::int32_t known = 0;
  for (int answers = 1; known < kRounds; ++answers) {
    ASSERT_LT(answers, 10);
    wire::JobStatus answer;
    wire::AnswerRoom room;
    add_rounds(answer, {rounds.begin() + known, rounds.end()}, room);
    EXPECT_LE(size_of_message(answer), kMessageBytes);
    ASSERT_FALSE(answer.finished.empty());
    EXPECT_EQ(answer.finished.front().round, known + 1);
    EXPECT_EQ(answer.finished.front().missing_shards.front(), 8) << "users count from 1";
    known += static_cast<std::int32_t>(answer.finished.size());
  }
}

TEST(ReportsOfRounds, OfTheMostTasksHaveThoseThatFit) {
  RoundReport round;
  for (std::uint32_t shard = 0; shard < kShardsMax; ++shard) {
    round.tasks.push_back({.shard = shard, .node = std::string(253, 'h') + ":1"});
  }
  wire::JobStatus answer;
  wire::AnswerRoom room;
  add_rounds(answer, {round}, room);
  EXPECT_LE(size_of_message(answer), kMessageBytes);
  ASSERT_EQ(answer.finished.size(), 1U);
  EXPECT_GT(answer.finished[0].tasks.size(), 20'000U);
  EXPECT_EQ(answer.finished[0].tasks[0].shard, 1);
}

StoredJob job_of(const std::string& id, JobState state, std::int64_t ended_ms) {
  StoredJob job;
  auto specification = std::make_shared<JobSpecification>();
  specification->training().rule.topology.units = {2, 2};
  specification->training().rounds = 5;
  specification->shards.push_back(make_blob("shard").ref);
  job.job = id;
  job.specification = specification;
  job.shard_rows = {10};
  job.state = state;
  job.ended_ms = ended_ms;
  job.checkpoint.weights = make_blob("weights");
  job.checkpoint.server = std::make_shared<const ml::ServerState>();
  return job;
}

/// A start on two jobs that ended, one two hours before the other, and one that goes on.
std::unique_ptr<Scheduler> started_at(std::int64_t wall_ms, const Retention& rule) {
  auto scheduler = std::make_unique<Scheduler>(
      SchedulerOptions{.retention = rule, .wall_ms = wall_ms}, make_policy("random", 1));
  static_cast<void>(scheduler->restore({job_of("old", JobState::kSucceeded, kBefore - 2 * kHourMs),
                                        job_of("new", JobState::kFailed, kBefore),
                                        job_of("running", JobState::kPending, 0)},
                                       {},
                                       TimePoint{}));
  return scheduler;
}

TEST(ExpiredJobs, AreOlderThanTheRuleByTheClockOnTheWall) {
  const Retention rule{.jobs = 0, .age = 1h};
  EXPECT_THAT(expired_jobs(*started_at(kBefore, rule), rule, TimePoint{}), ElementsAre("old"));
  EXPECT_THAT(expired_jobs(*started_at(kBefore + 30 * kHourMs, rule), rule, TimePoint{}),
              ElementsAre("old", "new"))
      << "set forward, all that ended is old; what runs never is";
}

TEST(ExpiredJobs, AreNoneThatEndedInTheFuture) {
  const Retention rule{.jobs = 0, .age = 1h};
  for (const std::int64_t back : {kHourMs, 100 * kHourMs, kBefore}) {
    const auto scheduler = started_at(kBefore - back - 2 * kHourMs, rule);
    EXPECT_THAT(expired_jobs(*scheduler, rule, TimePoint{}), IsEmpty()) << back;
  }
}

TEST(ExpiredJobs, WithoutAnAgeDependOnNoClock) {
  const Retention rule{.jobs = 1};
  for (const std::int64_t wall_ms : {std::int64_t{0}, kBefore, 2 * kBefore}) {
    const auto scheduler = started_at(wall_ms, rule);
    EXPECT_THAT(expired_jobs(*scheduler, rule, TimePoint{}), ElementsAre("old")) << wall_ms;
  }
}

TEST(ExpiredJobs, AreThoseFirstWhoseResultsNobodyNeeds) {
  Scheduler scheduler({.wall_ms = kBefore}, make_policy("random", 1));
  StoredJob wanted = job_of("wanted", JobState::kSucceeded, kBefore - kHourMs);
  wanted.checkpoint.round = 1;
  static_cast<void>(
      scheduler.restore({wanted, job_of("failed", JobState::kFailed, kBefore)}, {}, TimePoint{}));
  EXPECT_THAT(expired_jobs(scheduler, {.jobs = 1}, TimePoint{}), ElementsAre("failed"));
}

TEST(OldJobs, AreForgottenInTheOrderOfTheirEndsAlsoAfterARestart) {
  Scheduler scheduler({.retention = {.jobs = 2}, .wall_ms = kBefore + kHourMs},
                      make_policy("random", 1));
  static_cast<void>(scheduler.restore({job_of("long", JobState::kSucceeded, kBefore),
                                       job_of("short", JobState::kSucceeded, kBefore - kHourMs),
                                       job_of("running", JobState::kPending, 0)},
                                      {},
                                      TimePoint{}));
  const Actions ended =
      scheduler.end("running", JobState::kFailed, {"internal", "why"}, TimePoint{} + 1s);
  for (const Action& action : ended) {
    if (const auto* const save = std::get_if<Save>(&action)) {
      static_cast<void>(scheduler.saved(save->ticket, TimePoint{} + 1s));
    }
  }
  EXPECT_THAT(scheduler.jobs().all(), ElementsAre("long", "running"))
      << "the short one ended first";
}

TEST(OldJobs, WhoseResultsSomebodyHasGoByTheirEndsWhicheverWasFetchedFirst) {
  Scheduler scheduler({.retention = {.jobs = 1}, .wall_ms = kBefore + kHourMs},
                      make_policy("random", 1));
  std::vector jobs = {job_of("old", JobState::kSucceeded, kBefore),
                      job_of("young", JobState::kSucceeded, kBefore + 1)};
  for (StoredJob& job : jobs) {
    job.checkpoint.round = 5;
  }
  static_cast<void>(scheduler.restore(jobs, {}, TimePoint{}));
  scheduler.result_taken("young");
  scheduler.result_taken("old");
  static_cast<void>(scheduler.tick(TimePoint{} + 1s));
  EXPECT_THAT(scheduler.jobs().all(), ElementsAre("young"));
}

TEST(OldJobs, WhoseResultsNobodyFetchesLeaveRoomForTheNewest) {
  std::vector<StoredJob> jobs;
  for (std::int64_t n = 0; n < 27; ++n) {
    jobs.push_back(job_of(std::to_string(n), JobState::kCancelled, kBefore + n));
    jobs.back().checkpoint.round = n == 0 || n > 22 ? 0 : 5;
  }
  const Retention rule{.jobs = 20};
  const auto started = [&](const Retention& own) {
    auto scheduler = std::make_unique<Scheduler>(
        SchedulerOptions{.retention = own, .wall_ms = kBefore + kHourMs}, make_policy("random", 1));
    static_cast<void>(scheduler->restore(jobs, {}, TimePoint{}));
    static_cast<void>(scheduler->tick(TimePoint{} + 1s));
    scheduler->check_invariants();
    return scheduler;
  };
  const std::vector<std::string> gone = {"0", "23", "24", "1", "2"};
  EXPECT_EQ(expired_jobs(*started({}), rule, TimePoint{}), gone);
  const auto scheduler = started(rule);
  EXPECT_EQ(scheduler->jobs().all().size(), jobs.size() - gone.size());
  for (const std::string& id : gone) {
    EXPECT_EQ(scheduler->find(id), nullptr) << id;
  }
}

TEST(OldJobs, ThatWereCutShortGoBeforeWholeResultsButForTheNewest) {
  const auto too_many = [](const std::string& states) {
    std::vector<StoredJob> jobs;
    for (const char state : states) {
      const auto n = static_cast<std::int64_t>(jobs.size());
      const JobState cut_short = state == 'c' ? JobState::kCancelled : JobState::kFailed;
      jobs.push_back(
          job_of(std::to_string(n), state == 's' ? JobState::kSucceeded : cut_short, kBefore + n));
      jobs.back().checkpoint.round = 5;
    }
    Scheduler scheduler({.wall_ms = kBefore + kHourMs}, make_policy("random", 1));
    static_cast<void>(scheduler.restore(jobs, {}, TimePoint{}));
    scheduler.check_invariants();
    return expired_jobs(scheduler, {.jobs = 10}, TimePoint{});
  };
  EXPECT_THAT(too_many("scfcccccccccc"), ElementsAre("1", "2", "3"));
  EXPECT_THAT(too_many("csssssssssscc"), ElementsAre("0", "11", "1")) << "a tenth stays";
  EXPECT_THAT(too_many("cssssssssss"), ElementsAre("0")) << "unless it is the oldest";
}

TEST(OldJobs, GoAfterThoseWhoseResultSomebodyHasOrThatHaveNone) {
  std::vector<StoredJob> jobs;
  for (const char* const id : {"first", "taken", "empty", "last"}) {
    jobs.push_back(
        job_of(id, JobState::kSucceeded, kBefore + static_cast<std::int64_t>(jobs.size())));
    jobs.back().checkpoint.round = jobs.back().job == "empty" ? 0 : 5;
  }
  const auto jobs_after = [&](std::uint32_t kept) {
    Scheduler scheduler({.retention = {.jobs = kept}, .wall_ms = kBefore + kHourMs},
                        make_policy("random", 1));
    static_cast<void>(scheduler.restore(jobs, {}, TimePoint{}));
    scheduler.result_taken("taken");
    static_cast<void>(scheduler.tick(TimePoint{} + 1s));
    scheduler.check_invariants();
    return scheduler.jobs().all();
  };
  EXPECT_THAT(jobs_after(3), ElementsAre("first", "empty", "last"));
  EXPECT_THAT(jobs_after(2), ElementsAre("first", "last"));
  EXPECT_THAT(jobs_after(1), ElementsAre("last")) << "the number of jobs is the bound";
}

TEST(OldJobs, AreForgottenAsAlwaysAfterTheClockWasSetBack) {
  const auto started = started_at(0, Retention{.jobs = 1});
  Scheduler& scheduler = *started;
  const Actions ended =
      scheduler.end("running", JobState::kFailed, {"internal", "why"}, TimePoint{} + 1s);
  for (const Action& action : ended) {
    if (const auto* const save = std::get_if<Save>(&action)) {
      static_cast<void>(scheduler.saved(save->ticket, TimePoint{} + 1s));
    }
  }
  EXPECT_THAT(scheduler.jobs().all(), ElementsAre("running"))
      << "the others ended in the future, and would stay for years";
}

}  // namespace
}  // namespace gradmill::coordinator
