// Whatever jobs meet on whatever nodes, none gets much less than its due.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "coordinator/core/drive.h"
#include "coordinator/core/mix.h"
#include "coordinator/core/random_life.h"

namespace gradmill::coordinator {
namespace {

const std::uint64_t kMixes = kSeeds / 25;

/// The slots that the job could keep at work.
double width_of(const MixedJob& job, double slots) {
  return job.predicts ? slots : std::min(slots, static_cast<double>(job.rows.size()));
}

/// The slots that are the job's at least, if every other one always wanted all that it can use:
/// those that more urgent jobs leave, by weighted max-min fairness among its equals. In local mode
/// all jobs may have been given the smallest node.
double slots_due(const Mix& mix, const MixedJob& job) {
  const auto slots_of_both = [&](const MixedJob& other) {
    double slots = 0;
    for (NodeId node = 0; node < mix.slots.size(); ++node) {
      const bool fits = node != job.too_small && node != other.too_small && !mix.is_useless(node);
      slots += fits ? mix.slots[node] : 0;
    }
    return slots;
  };
  const double all =
      mix.mode == SchedulingMode::kLocal ? std::ranges::min(mix.slots) : slots_of_both(job);
  double left = all;
  std::vector<const MixedJob*> equals;
  double weights = 0;
  for (const MixedJob& other : mix.jobs) {
    if (other.priority.level > job.priority.level) {
      left = std::max(0.0, left - width_of(other, slots_of_both(other)));
    } else if (other.priority.level == job.priority.level) {
      equals.push_back(&other);
      weights += other.priority.weight;
    }
  }
  std::ranges::sort(
      equals, {}, [&](const MixedJob* one) { return width_of(*one, all) / one->priority.weight; });
  for (const MixedJob* const one : equals) {
    const double due = std::min(width_of(*one, all), left * one->priority.weight / weights);
    if (one->id == job.id) {
      return due;
    }
    left -= due;
    weights -= one->priority.weight;
  }
  return 0;
}

/// The slots that work for the job on average if it has so many for itself, a part of one too.
double slots_used(const MixedJob& job, double slots) {
  if (job.predicts || slots == 0) {
    return slots;
  }
  double work = 0;
  for (const std::uint64_t rows : job.rows) {
    work += job.seconds_of(rows);
  }
  const double whole = std::max(1.0, slots);
  return std::min(1.0, slots) * work / (std::max(job.longest_task(), work / whole) + job.pause);
}

/// The work that is the job's at least, in slots of a node that is not slow.
double work_due(const Mix& mix, MixedJob job) {
  double slots = slots_due(mix, job);
  job.pause += mix.percent_refused > 0 ? 0.5 : 0;  // A round waits for the task refused most often.
  // Prediction jobs share rows and not time.
  for (const MixedJob& other : mix.jobs) {
    if (job.predicts && other.predicts && other.priority.level == job.priority.level) {
      slots *= std::min(1.0, job.longest_task() / other.longest_task());
    }
  }
  // Nothing is kept for a job that has not come yet: each may have to wait for a task of another.
  double wait = 0;
  for (const MixedJob& other : mix.jobs) {
    wait = std::max(wait, other.id == job.id ? 0 : other.longest_task());
  }
  const double life = job.rounds * job.longest_task();
  return slots_used(job, slots) / mix.slowness * (job.predicts ? 1 : life / (life + wait));
}

/// Each job gets `part` of its due at least, and tasks are not computed twice.
void expect_service(const Mix& mix, double part) {
  const std::vector<Service> service = play(mix);
  for (std::size_t n = 0; n < mix.jobs.size(); ++n) {
    const MixedJob& job = mix.jobs[n];
    EXPECT_GE(service[n].slots, part * work_due(mix, job)) << "job " << job.id << " of " << mix;
    // Tasks that end in a stop seem to have been short, so that the next one may seem late.
    EXPECT_TRUE(mix.slow_node || service[n].copies <= (mix.stopped_at ? 1 : 0))
        << service[n].copies << " copies of job " << job.id << " of " << mix;
  }
}

/// A training of so many equal tasks a round, each of so many seconds.
MixedJob training(const std::string& id, std::size_t tasks, double seconds, JobPriority priority) {
  return {.id = id,
          .rows = std::vector<std::uint64_t>(tasks, 1000),
          .seconds_per_row = seconds / 1000,
          .pause = 0.002,
          .priority = priority};
}

// No task is interrupted, and slots are kept only where much is at stake: a job may well lose half.
TEST(SchedulerMixes, EachJobGetsAQuarterOfItsDueAtLeast) {
  for (std::uint64_t seed = 1; seed <= kMixes && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    expect_service(draw_mix(seed), 0.25);
  }
}

TEST(SchedulerMixes, WhatAThirdJobHasWaitingDoesNotPassAnUrgentOne) {
  for (const char* policy : kPolicies) {
    expect_service({.policy = policy,
                    .slots = {1},
                    .jobs = {training("long", 4, 1, {}),
                             training("short", 8, 0.04, {}),
                             training("urgent", 8, 0.04, {.level = 1})}},
                   0.8);
  }
}

TEST(SchedulerMixes, TasksOfSevenTimesTheLengthDoNotTakeTheSlotsOfAnUrgentRound) {
  MixedJob urgent = training("urgent", 8, 0.5, {.level = 1});
  urgent.rows.front() = 10;
  urgent.submitted = 2;
  expect_service({.policy = "round-robin",
                  .slots = {4, 2, 4},
                  .jobs = {training("long", 64, 3.5, {}), urgent}},
                 0.8);
}

TEST(SchedulerMixes, JobsOfOneLongTaskThatFollowEachOtherLeaveAnOlderOneMoreThanTheGaps) {
  for (const std::vector<std::uint64_t>& rows : {std::vector<std::uint64_t>{1000}, {10, 1000}}) {
    MixedJob visitor = training("visitor", 1, 4, {});
    visitor.rows = rows;
    visitor.rounds = 1;
    const Mix mix = {
        .policy = "load-balancing", .slots = {1}, .jobs = {training("old", 4, 0.04, {}), visitor}};
    EXPECT_GT(play(mix).at(0).slots, 0.15) << "a turn for four of theirs in " << mix;
  }
}

TEST(SchedulerMixes, ShortJobsThatFollowEachOtherDoNotStarveOneOfLongTasks) {
  Mix mix = {.policy = "load-balancing", .slots = {1}, .jobs = {training("long", 4, 4, {})}};
  for (const char* const id : {"a", "b", "c"}) {
    mix.jobs.push_back(training(id, 2, 0.1, {}));
    mix.jobs.back().rows.front() = 10;
    mix.jobs.back().rounds = 1;
  }
  EXPECT_GT(play(mix).at(0).slots, 0.15) << "a quarter is its due";
}

TEST(SchedulerMixes, NoSlotIsKeptWhileShortTasksOfAThirdJobLeaveEnough) {
  MixedJob rare = training("rare", 1, 0.02, {.level = 1});
  rare.pause = 0.4;
  const Mix mix = {.policy = "load-balancing",
                   .slots = {4},
                   .jobs = {training("long", 1, 0.5, {}), training("short", 64, 0.02, {}), rare}};
  expect_service(mix, 0.8);
}

TEST(SchedulerMixes, ShortTasksDoNotTakeAllThatAnUrgentJobLeavesFromALongOne) {
  MixedJob rare = training("rare", 1, 0.02, {.level = 1});
  rare.pause = 0.4;
  const Mix mix = {.policy = "load-balancing",
                   .slots = {1},
                   .jobs = {training("long", 4, 2, {}), training("short", 64, 0.02, {}), rare}};
  EXPECT_GT(play(mix).at(0).slots, 0.25);
}

TEST(SchedulerMixes, CheapBatchesDoNotUseUpTheTurnsOfCostlyOnesThatStandBack) {
  Mix mix = {.policy = "load-balancing",
             .slots = {1},
             .jobs = {training("costly", 1, 2, {}),
                      training("cheap", 1, 0.02, {}),
                      training("rounds", 1, 0.03, {.weight = 2})}};
  mix.jobs[0].predicts = mix.jobs[1].predicts = true;
  mix.jobs[2].pause = 0.05;
  expect_service(mix, 0.5);
}

TEST(SchedulerMixes, ACheapBatchInAGapDoesNotCostATrainingWhatACostlyOneOwesIt) {
  Mix mix = {.policy = "load-balancing",
             .slots = {2},
             .jobs = {training("costly", 1, 4, {}),
                      training("cheap", 1, 0.02, {}),
                      training("rounds", 8, 0.02, {}),
                      training("urgent", 1, 0.02, {.level = 1})}};
  mix.jobs[0].predicts = mix.jobs[1].predicts = true;
  std::fill_n(mix.jobs[2].rows.begin(), 7, 10);
  expect_service(mix, 0.5);
}

TEST(SchedulerMixes, TheTinyTasksOfAJobDoNotCostAnotherWhatItsLongOneOwesIt) {
  Mix mix = {.policy = "random",
             .slots = {2},
             .jobs = {training("long", 64, 0.5, {}),
                      training("uneven", 4, 0.5, {}),
                      training("short", 2, 0.02, {})}};
  std::fill_n(mix.jobs[1].rows.begin(), 3, 10);
  mix.jobs[2].rows.back() = 10;
  mix.jobs[2].pause = 0.03;
  expect_service(mix, 0.5);
}

TEST(SchedulerMixes, ACheapJobThatIsBehindInRowsFillsThePausesInWhichACostlyOneStandsBack) {
  Cluster cluster("load-balancing", side_by_side());
  cluster.add_node(2);
  cluster.submit("rounds", 1, 1000);
  cluster.submit_prediction("costly", 1'000'000, 10'000);
  const auto finish = [&](const std::string& job) {
    for (const TaskId& task : cluster.wanted()) {
      if (task.job == job) {
        cluster.complete(task);
      }
    }
  };
  cluster.pass(std::chrono::milliseconds(5));
  finish("rounds");
  cluster.pass(std::chrono::seconds(20));
  cluster.close_round("rounds");
  finish("costly");
  cluster.submit_prediction("cheap", 200, 10);
  for (int step = 1; step <= 600; ++step) {
    cluster.pass(std::chrono::milliseconds(5));
    finish("rounds");
    finish("cheap");
    if (step % 100 == 0 && cluster.has_round_to_close("rounds")) {
      cluster.close_round("rounds");
    }
  }
  EXPECT_EQ(cluster.state("cheap"), JobState::kSucceeded);
}

TEST(SchedulerMixes, TasksThatWereRefusedOftenDoNotPutTheirJobBeforeAnother) {
  Mix mix = {.policy = "load-balancing",
             .mode = SchedulingMode::kLocal,
             .slots = {4},
             .jobs = {training("rows", 1, 0.002, {}), training("other", 11, 0.05, {})},
             .percent_refused = 40};
  mix.jobs[0].predicts = true;
  mix.jobs[1].submitted = 3;
  EXPECT_GT(play(mix).at(1).slots, 0.6);
}

TEST(SchedulerMixes, AnUrgentJobDoesNotLoseTheGoodNodeWhileABrokenOneIsTried) {
  for (const SchedulingMode mode : {SchedulingMode::kGlobal, SchedulingMode::kLocal}) {
    for (const char* policy : kPolicies) {
      for (const NodeId broken : {0U, 1U}) {
        const Mix mix = {
            .policy = policy,
            .mode = mode,
            .slots = {1, 1},
            .jobs = {training("long", 4, 8, {}), training("urgent", 1, 0.05, {.level = 1})},
            .broken_node = broken};
        EXPECT_GT(play(mix).at(1).slots, 0.7) << mix;
      }
    }
  }
}

TEST(SchedulerMixes, ATaskGoesBackToTheNodeThatFailedAtItIfAnUrgentJobNeverLeavesTheOther) {
  for (const SchedulingMode mode : {SchedulingMode::kGlobal, SchedulingMode::kLocal}) {
    for (const char* policy : kPolicies) {
      for (const std::uint32_t failures : {1U, 5U}) {
        Mix mix = {.policy = policy,
                   .mode = mode,
                   .slots = {1, 1},
                   .jobs = {training("low", 1, 0.2, {}), training("urgent", 1, 0.05, {.level = 1})},
                   .broken_node = 0,
                   .spoilt_max = failures};
        mix.jobs[1].predicts = true;
        mix.jobs[1].too_small = 0;
        EXPECT_GT(play(mix).at(0).slots, failures == 1 ? 0.9 : 0.45) << mix;
      }
    }
  }
}

TEST(SchedulerMixes, RefusedOffersDoNotCostAPredictionJobTheRowsThatItIsOwed) {
  for (const char* policy : kPolicies) {
    Mix mix = {.policy = policy,
               .slots = {4, 1},
               .jobs = {training("a", 1, 1, {}), training("b", 1, 0.5, {})},
               .percent_refused = 100,
               .loaded_node = 0};
    mix.jobs[0].predicts = mix.jobs[1].predicts = true;
    EXPECT_NEAR(play(mix).at(1).slots, 1.0 / 3, 0.05) << mix;
  }
}

TEST(SchedulerMixes, LongTriesAtABrokenNodeDoNotKeepATaskFromTheGoodOne) {
  expect_service({.policy = "load-balancing",
                  .slots = {1, 1},
                  .jobs = {training("a", 1, 600, {}), training("b", 8, 70, {})},
                  .broken_node = 0},
                 0.6);
}

TEST(SchedulerMixes, WhatABrokenNodeWastesDoesNotCostAJobItsTurnsAtTheGoodOne) {
  expect_service({.policy = "load-balancing",
                  .slots = {4, 1},
                  .jobs = {training("long", 8, 4, {}), training("other", 1, 0.5, {.weight = 4})},
                  .broken_node = 0},
                 0.5);
}

TEST(SchedulerMixes, LongTasksOfAGuestLeaveTheOwnerOfShortRoundsHalfOfItsNodeAlsoAfterAStop) {
  Mix mix = {.policy = "load-balancing",
             .mode = SchedulingMode::kLocal,
             .slots = {4, 1},
             .jobs = {training("rows", 1, 0.5, {}), training("host", 2, 0.02, {})},
             .stopped_at = 5.001,
             .percent_refused = 80,
             .loaded_node = 0};
  mix.jobs[0].predicts = true;
  mix.jobs[0].overstated = 5;
  mix.jobs[0].submitted = 2;
  mix.jobs[1].submitted = 5;
  EXPECT_GT(play(mix).at(1).slots, 0.4);
}

TEST(SchedulerMixes, AJobDoesNotWaitForAFasterNodeThatAnUrgentOneHasTakenOver) {
  Mix mix = {.policy = "load-balancing",
             .slots = {1, 1},
             .jobs = {training("low", 2, 0.02, {}), training("urgent", 600, 0.02, {.level = 1})},
             .slow_node = 0,
             .slowness = 10};
  mix.jobs[1].too_small = 0;
  mix.jobs[1].submitted = 2;
  EXPECT_LT(play(mix).at(0).stalled, 0.05);
}

TEST(SchedulerMixes, AFreeSlotOfANodeThatRefusesIsNotTheOneKeptForAnUrgentJob) {
  for (const char* policy : kPolicies) {
    for (const std::uint32_t percent : {60U, 100U}) {
      const Mix mix = {
          .policy = policy,
          .slots = {1, 1},
          .jobs = {training("long", 4, 8, {}), training("urgent", 1, 0.05, {.level = 1})},
          .percent_refused = percent,
          .loaded_node = 0};
      EXPECT_GT(play(mix).at(1).slots, 0.7) << mix;
    }
  }
}

TEST(SchedulerMixes, AJobThatGoesToOthersNodesForLackOfMemoryLeavesThemItsOwn) {
  Mix mix = {.policy = "load-balancing",
             .mode = SchedulingMode::kLocal,
             .slots = {1, 2},
             .jobs = {training("other", 1, 0.05, {}), training("large", 32, 4, {})}};
  mix.jobs[1].too_small = 1;
  mix.jobs[1].finds_out_late = true;
  EXPECT_GT(play(mix).at(0).slots, 0.8);
}

TEST(SchedulerMixes, AJobOfShortRoundsIsKeptAsManySlotsAsItsWeightIsWorth) {
  expect_service(
      {.policy = "load-balancing",
       .slots = {4, 4},
       .jobs = {training("long", 64, 0.5, {}), training("short", 6, 0.05, {.weight = 3})}},
      0.8);
}

TEST(SchedulerMixes, JobsOfShortRoundsAreKeptASlotEach) {
  MixedJob first = training("a", 1, 0.02, {});
  MixedJob second = training("b", 1, 0.03, {});
  first.pause = second.pause = 0.02;
  expect_service({.policy = "load-balancing",
                  .slots = {4},
                  .jobs = {training("long", 64, 0.5, {}), first, second}},
                 0.8);
}

TEST(SchedulerMixes, AJobThatUsesLessThanItsShareDoesNotLoseItsSlotToTwoOthersInTurn) {
  Mix mix = {.policy = "load-balancing",
             .slots = {2},
             .jobs = {training("short", 1, 0.1, {.weight = 4}),
                      training("a", 3, 4, {}),
                      training("b", 8, 4, {})}};
  mix.jobs[0].submitted = 5;
  mix.jobs[1].submitted = 0.3;
  mix.jobs[2].rows.front() = 10;
  expect_service(mix, 0.8);
}

TEST(SchedulerMixes, TheWaitBehindOneJobIsNotChargedAsASlotThatAnotherKept) {
  expect_service({.policy = "load-balancing",
                  .slots = {1},
                  .jobs = {training("a", 3, 4, {.weight = 4}),
                           training("b", 8, 4, {}),
                           training("c", 4, 0.5, {.weight = 4}),
                           training("short", 4, 0.02, {})}},
                 0.6);
}

TEST(SchedulerMixes, AJobTakesASlowNodeIfAnUrgentOneNeverLeavesTheFastOne) {
  const Mix mix = {
      .policy = "load-balancing",
      .slots = {1, 1},
      .jobs = {training("other", 1, 0.1, {}), training("urgent", 1, 0.1, {.level = 1})},
      .slow_node = 1,
      .slowness = 4};
  EXPECT_GT(play(mix).at(0).slots, 0.2);
}

TEST(SchedulerMixes, ANodeDoesNotSeemSlowToAJobForWhatAnotherGaveToOthers) {
  Mix mix = {.policy = "load-balancing",
             .slots = {1, 1},
             .jobs = {training("urgent", 64, 0.05, {.level = 1}), training("other", 1, 0.05, {})}};
  mix.jobs[0].overstated = 20;
  mix.jobs[0].too_small = 1;
  EXPECT_GT(play(mix).at(1).slots, 0.8) << "it has a node for itself";
}

TEST(SchedulerMixes, APredictionJobDoesNotPayForWhatAnotherDoesAtANodeThatFitsNobodyElse) {
  for (const char* policy : kPolicies) {
    Mix mix = {.policy = policy,
               .slots = {1, 4},
               .jobs = {training("train", 8, 0.1, {}),
                        training("large", 1, 0.1, {}),
                        training("small", 1, 0.1, {})}};
    mix.jobs[0].too_small = mix.jobs[1].too_small = 1;
    mix.jobs[1].predicts = mix.jobs[2].predicts = true;
    const std::vector<Service> service = play(mix);
    EXPECT_GT(service[0].slots, 0.3) << mix;
    EXPECT_GT(service[1].slots, 0.3) << mix;
    EXPECT_GT(service[2].slots, 3.5) << mix;
  }
}

TEST(SchedulerMixes, NoTaskSlipsIntoTheShortPausesOfAJobThatWouldLoseMuchByIt) {
  for (const JobPriority priority : {JobPriority{.level = 1}, JobPriority{.weight = 4}}) {
    expect_service({.policy = "load-balancing",
                    .slots = {1},
                    .jobs = {training("long", 4, 4, {}), training("other", 1, 1, priority)}},
                   0.8);
  }
}

}  // namespace
}  // namespace gradmill::coordinator
