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

TEST(JobRetention, DoesNotCountUnfetchedResults) {
  Scheduler scheduler({.wall_ms = kBefore}, make_policy("random", 1), KindFactory());
  StoredJob wanted = stored_job("wanted", JobState::kSucceeded, kBefore - kHourMs);
  wanted.durable.summary.round = 1;
  static_cast<void>(scheduler.restore(
      {wanted, stored_job("failed", JobState::kFailed, kBefore)}, {}, TimePoint{}));
  EXPECT_THAT(scheduler.expired_jobs({.jobs = 1}, TimePoint{}), IsEmpty());
  EXPECT_THAT(scheduler.expired_jobs({.jobs = 0}, TimePoint{}), ElementsAre("failed"));
  EXPECT_THAT(scheduler.expired_jobs({.jobs = 1}, TimePoint{}, 2h), IsEmpty());
  EXPECT_THAT(scheduler.expired_jobs({.jobs = 9}, TimePoint{}, 1h), ElementsAre("wanted"));
}

TEST(JobRetention, NeitherCountsNorRemovesPermanentRuns) {
  std::vector<StoredJob> jobs;
  for (const char* const id : {"named", "tagged", "noted", "model", "later", "old", "new"}) {
    jobs.push_back(stored_job(id, JobState::kSucceeded, kBefore + std::ssize(jobs)));
  }
  jobs[0].is_named = true;
  jobs[1].options.run.tags = {"audit"};
  jobs[2].options.run.note = "approved";
  bool is_registered = true;
  Scheduler scheduler({.retention = {.jobs = 1},
                       .wall_ms = 2 * kBefore,
                       .has_version = [&](const auto&,
                                          const std::string& job,
                                          auto) { return job == "model" && is_registered; }},
                      make_policy("random", 1),
                      KindFactory());
  static_cast<void>(scheduler.restore(jobs, {}, TimePoint{}));
  scheduler.annotate({"later", {.name = "baseline"}, true});
  static_cast<void>(scheduler.tick(TimePoint{} + 1s));
  EXPECT_THAT(retained_ids(scheduler),
              ElementsAre("named", "tagged", "noted", "model", "later", "new"));
  is_registered = false;
  EXPECT_THAT(scheduler.expired_jobs({.jobs = 0, .age = 1h}, TimePoint{}),
              ElementsAre("model", "new"));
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

TEST(JobRetention, KeepsUnfetchedResultsForTheirPeriod) {
  std::vector<StoredJob> jobs;
  for (const JobState state :
       {JobState::kSucceeded, JobState::kFailed, JobState::kCancelled, JobState::kSucceeded}) {
    const auto n = static_cast<std::int64_t>(jobs.size());
    jobs.push_back(stored_job(std::to_string(n), state, kBefore + n * kHourMs));
    jobs.back().durable.summary.round = 5;
  }
  Scheduler scheduler(
      {.retention = {.jobs = 1}, .wall_ms = kBefore}, make_policy("random", 1), KindFactory());
  static_cast<void>(scheduler.restore(jobs, {}, TimePoint{}));
  const auto retained_after = [&](Duration time, std::size_t unfetched) {
    static_cast<void>(scheduler.tick(TimePoint{} + time));
    EXPECT_EQ(scheduler.unfetched_jobs(TimePoint{} + time), unfetched);
    return retained_ids(scheduler);
  };
  constexpr std::chrono::days kPeriod{7};
  EXPECT_THAT(retained_after(kPeriod - 1s, 4), ElementsAre("0", "1", "2", "3"));
  EXPECT_THAT(retained_after(kPeriod + 1h, 2), ElementsAre("1", "2", "3"));
  EXPECT_THAT(retained_after(9 * kPeriod, 0), ElementsAre("3")) << "then they count like any job";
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
