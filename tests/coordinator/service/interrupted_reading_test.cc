// What counts against a job whose data the coordinator never finishes reading.
#include <memory>

#include <gtest/gtest.h>

#include "coordinator/scheduler/scheduler.h"
#include "job/execution/kinds.h"

namespace gradmill::coordinator {
namespace {

/// The parameter says whether the job embeds items. No computation ever runs.
class InterruptedReading : public testing::TestWithParam<bool> {
 protected:
  InterruptedReading() {
    SourcePlan plan;
    if (GetParam()) {
      plan.backbone = make_blob("backbone").ref;
    }
    stored_.definition = {std::make_shared<JobSpecification>(JobSpecification{plan, {}}), {}};
    restart();
  }

  void restart() {
    scheduler_ = std::make_unique<Scheduler>(
        SchedulerOptions(), make_policy("random", 1), [](const auto& job, const auto& state) {
          return job::make_kind(job, state, {});
        });
    perform(scheduler_->restore({stored_}, {}, {}));
  }

  void perform(const Actions& actions) {
    for (const Action& action : actions) {
      reads_ += std::holds_alternative<Compute>(action) ? 1 : 0;
      if (const auto* const save = std::get_if<Save>(&action)) {
        if (const auto* const committed = std::get_if<JobCommitted>(&save->record)) {
          stored_.durable.apply(committed->commit);
        } else if (const auto* const change = std::get_if<StateChanged>(&save->record)) {
          stored_.state = change->state;
          stored_.end = change->end;
        }
      }
    }
    if (scheduler_->saved_ticket() < scheduler_->last_ticket()) {
      perform(scheduler_->saved(scheduler_->last_ticket(), {}));
    }
  }

  /// Restarts the coordinator until the job fails, and returns how often.
  int restarts_until_failure() {
    int restarts = 0;
    for (; stored_.state != JobState::kFailed && restarts < 100; ++restarts) {
      restart();
    }
    return restarts;
  }

  StoredJob stored_ = {.id = "job", .definition = {}};
  std::unique_ptr<Scheduler> scheduler_;
  int reads_ = 0;
};

TEST_P(InterruptedReading, PausesAreNotFailures) {
  for (int pause = 0; pause < 30; ++pause) {
    perform(scheduler_->control("job", JobCommand::kPause, {}));
    restart();
    perform(scheduler_->control("job", JobCommand::kResume, {}));
  }
  EXPECT_EQ(reads_, 31);
  EXPECT_EQ(restarts_until_failure(), 20);
}

TEST_P(InterruptedReading, ResumingRestoresTheWholeBudget) {
  EXPECT_EQ(restarts_until_failure(), 20);
  EXPECT_EQ(stored_.end.reason, "interrupted");
  perform(scheduler_->resume_failed("job", {stored_.durable.entries}, {}));
  EXPECT_EQ(restarts_until_failure(), 20);
}

INSTANTIATE_TEST_SUITE_P(TablesAndItems, InterruptedReading, testing::Bool());

}  // namespace
}  // namespace gradmill::coordinator
