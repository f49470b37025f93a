// Which ended jobs expire, including after restarts and jumps of the system clock.
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/scheduler/scheduler.h"

namespace gradmill::coordinator {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

constexpr std::int64_t kHourMs = 3'600'000;
constexpr std::int64_t kBefore = 1'000 * kHourMs;  ///< When the jobs ended, before the restart.

std::vector<std::string> retained_ids(const Scheduler& scheduler) {
  std::vector<std::string> ids;
  for (const Job* const job : scheduler.jobs()) {
    ids.push_back(job->id);
  }
  return ids;
}

StoredJob stored_job(const std::string& id, JobState state, std::int64_t ended_ms) {
  StoredJob job;
  auto specification = std::make_shared<JobSpecification>();
  specification->rounds()->rule.topology.units = {2, 2};
  specification->rounds()->rounds = 5;
  specification->shards.push_back(make_blob("shard").ref);
  job.id = id;
  job.definition = {specification, {10}};
  job.state = state;
  job.ended_ms = ended_ms;
  return job;
}

/// Restores a paused job, and two jobs that ended two hours apart.
std::unique_ptr<Scheduler> started_at(std::int64_t wall_ms, const Retention& rule) {
  auto scheduler =
      std::make_unique<Scheduler>(SchedulerOptions{.retention = rule, .wall_ms = wall_ms},
                                  make_policy("random", 1),
                                  KindFactory());
  static_cast<void>(
      scheduler->restore({stored_job("old", JobState::kSucceeded, kBefore - 2 * kHourMs),
                          stored_job("new", JobState::kFailed, kBefore),
                          stored_job("paused", JobState::kPaused, 0)},
                         {},
                         TimePoint{}));
  return scheduler;
}

TEST(JobRetention, MeasuresAgeByTheSystemClock) {
  const Retention rule{.jobs = 0, .age = 1h};
  EXPECT_THAT(started_at(kBefore, rule)->expired_jobs(rule, TimePoint{}), ElementsAre("old"));
  EXPECT_THAT(started_at(kBefore + 30 * kHourMs, rule)->expired_jobs(rule, TimePoint{}),
              ElementsAre("old", "new"))
      << "unfinished jobs never expire";
}

TEST(JobRetention, KeepsJobsThatEndedInTheFuture) {
  const Retention rule{.jobs = 0, .age = 1h};
  for (const std::int64_t back : {kHourMs, 100 * kHourMs, kBefore}) {
    const auto scheduler = started_at(kBefore - back - 2 * kHourMs, rule);
    EXPECT_THAT(scheduler->expired_jobs(rule, TimePoint{}), IsEmpty()) << back;
  }
}

TEST(JobRetention, IgnoresTheClockWithoutAnAgeLimit) {
  const Retention rule{.jobs = 1};
  for (const std::int64_t wall_ms : {std::int64_t{0}, kBefore, 2 * kBefore}) {
    const auto scheduler = started_at(wall_ms, rule);
    EXPECT_THAT(scheduler->expired_jobs(rule, TimePoint{}), ElementsAre("old")) << wall_ms;
  }
}

TEST(JobRetention, ExpiresJobsWithoutResultsFirst) {
  Scheduler scheduler({.wall_ms = kBefore}, make_policy("random", 1), KindFactory());
  StoredJob wanted = stored_job("wanted", JobState::kSucceeded, kBefore - kHourMs);
  wanted.durable.summary.round = 1;
  static_cast<void>(scheduler.restore(
      {wanted, stored_job("failed", JobState::kFailed, kBefore)}, {}, TimePoint{}));
  EXPECT_THAT(scheduler.expired_jobs({.jobs = 1}, TimePoint{}), ElementsAre("failed"));
}

TEST(JobRetention, OrdersRestoredJobsByTheirEnd) {
  Scheduler scheduler({.retention = {.jobs = 2}, .wall_ms = kBefore + kHourMs},
                      make_policy("random", 1),
                      KindFactory());
  static_cast<void>(scheduler.restore({stored_job("long", JobState::kSucceeded, kBefore),
                                       stored_job("short", JobState::kSucceeded, kBefore - kHourMs),
                                       stored_job("paused", JobState::kPaused, 0)},
                                      {},
                                      TimePoint{}));
  const Actions ended = scheduler.fail("paused", {"internal", "why"}, TimePoint{} + 1s);
  for (const Action& action : ended) {
    if (const auto* const save = std::get_if<Save>(&action)) {
      static_cast<void>(scheduler.saved(save->ticket, TimePoint{} + 1s));
    }
  }
  EXPECT_THAT(retained_ids(scheduler), ElementsAre("long", "paused"))
      << "the short one ended first";
}

TEST(JobRetention, IgnoresTheOrderOfFetches) {
  Scheduler scheduler({.retention = {.jobs = 1}, .wall_ms = kBefore + kHourMs},
                      make_policy("random", 1),
                      KindFactory());
  std::vector jobs = {stored_job("old", JobState::kSucceeded, kBefore),
                      stored_job("young", JobState::kSucceeded, kBefore + 1)};
  for (StoredJob& job : jobs) {
    job.durable.summary.round = 5;
  }
  static_cast<void>(scheduler.restore(jobs, {}, TimePoint{}));
  scheduler.result_taken("young");
  scheduler.result_taken("old");
  static_cast<void>(scheduler.tick(TimePoint{} + 1s));
  EXPECT_THAT(retained_ids(scheduler), ElementsAre("young"));
}

TEST(JobRetention, KeepsTheNewestJobsBesideUnfetchedResults) {
  std::vector<StoredJob> jobs;
  for (std::int64_t n = 0; n < 27; ++n) {
    jobs.push_back(stored_job(std::to_string(n), JobState::kCancelled, kBefore + n));
    jobs.back().durable.summary.round = n == 0 || n > 22 ? 0 : 5;
  }
  const Retention rule{.jobs = 20};
  const auto started = [&](const Retention& own) {
    auto scheduler = std::make_unique<Scheduler>(
        SchedulerOptions{.retention = own, .wall_ms = kBefore + kHourMs},
        make_policy("random", 1),
        KindFactory());
    static_cast<void>(scheduler->restore(jobs, {}, TimePoint{}));
    static_cast<void>(scheduler->tick(TimePoint{} + 1s));
    scheduler->check_invariants();
    return scheduler;
  };
  const std::vector<std::string> gone = {"0", "23", "24", "1", "2"};
  EXPECT_EQ(started({})->expired_jobs(rule, TimePoint{}), gone);
  const auto scheduler = started(rule);
  EXPECT_EQ(scheduler->jobs().size(), jobs.size() - gone.size());
  for (const std::string& id : gone) {
    EXPECT_EQ(scheduler->find(id), nullptr) << id;
  }
}

TEST(JobRetention, ExpiresPartialResultsBeforeCompleteOnes) {
  const auto too_many = [](const std::string& states) {
    std::vector<StoredJob> jobs;
    for (const char state : states) {
      const auto n = static_cast<std::int64_t>(jobs.size());
      const JobState cut_short = state == 'c' ? JobState::kCancelled : JobState::kFailed;
      jobs.push_back(stored_job(
          std::to_string(n), state == 's' ? JobState::kSucceeded : cut_short, kBefore + n));
      jobs.back().durable.summary.round = 5;
    }
    Scheduler scheduler({.wall_ms = kBefore + kHourMs}, make_policy("random", 1), KindFactory());
    static_cast<void>(scheduler.restore(jobs, {}, TimePoint{}));
    scheduler.check_invariants();
    return scheduler.expired_jobs({.jobs = 10}, TimePoint{});
  };
  EXPECT_THAT(too_many("scfcccccccccc"), ElementsAre("1", "2", "3"));
  EXPECT_THAT(too_many("csssssssssscc"), ElementsAre("0", "11", "1")) << "a tenth stays";
  EXPECT_THAT(too_many("cssssssssss"), ElementsAre("0")) << "unless it is the oldest";
}

TEST(JobRetention, ExpiresUnfetchedResultsLast) {
  std::vector<StoredJob> jobs;
  for (const char* const id : {"first", "taken", "empty", "last"}) {
    jobs.push_back(
        stored_job(id, JobState::kSucceeded, kBefore + static_cast<std::int64_t>(jobs.size())));
    jobs.back().durable.summary.round = jobs.back().id == "empty" ? 0 : 5;
  }
  const auto jobs_after = [&](std::uint32_t kept) {
    Scheduler scheduler({.retention = {.jobs = kept}, .wall_ms = kBefore + kHourMs},
                        make_policy("random", 1),
                        KindFactory());
    static_cast<void>(scheduler.restore(jobs, {}, TimePoint{}));
    scheduler.result_taken("taken");
    static_cast<void>(scheduler.tick(TimePoint{} + 1s));
    scheduler.check_invariants();
    return retained_ids(scheduler);
  };
  EXPECT_THAT(jobs_after(3), ElementsAre("first", "empty", "last"));
  EXPECT_THAT(jobs_after(2), ElementsAre("first", "last"));
  EXPECT_THAT(jobs_after(1), ElementsAre("last")) << "the number of jobs is the bound";
}

TEST(JobRetention, StillExpiresJobsAfterTheClockWasSetBack) {
  const auto started = started_at(0, Retention{.jobs = 1});
  Scheduler& scheduler = *started;
  const Actions ended = scheduler.fail("paused", {"internal", "why"}, TimePoint{} + 1s);
  for (const Action& action : ended) {
    if (const auto* const save = std::get_if<Save>(&action)) {
      static_cast<void>(scheduler.saved(save->ticket, TimePoint{} + 1s));
    }
  }
  EXPECT_THAT(retained_ids(scheduler), ElementsAre("paused"))
      << "the others ended in the future, and would stay for years";
}

}  // namespace
}  // namespace gradmill::coordinator
