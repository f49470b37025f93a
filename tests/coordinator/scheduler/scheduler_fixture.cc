#include "coordinator/scheduler/scheduler_fixture.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/overload.h"
#include "ml/ensemble/learner.h"

namespace gradmill::coordinator {
namespace {

/// See TestNode::items.
job::ItemRetry letter_items() {
  return {[](std::string_view items) -> std::optional<RowError> {
            const char worst = std::ranges::max(items);
            return worst == '.'
                       ? std::nullopt
                       : std::optional(worst == 'm' ? RowError::kOutOfMemory : RowError::kCrashed);
          },
          [](std::string_view earlier, std::string_view later) {
            std::string merged(earlier);
            std::ranges::transform(earlier, later, merged.begin(), std::ranges::min);
            return merged;
          }};
}

class TestKind final : public job::Kind {
 public:
  TestKind(TestJob plan, job::Summary summary)
      : plan_(std::move(plan)), summary_(std::move(summary)) {}

  void handle(job::Event event, TimePoint now, job::Effects& effects) override {
    if (std::holds_alternative<job::Started>(event)) {
      next_round(effects);
    } else if (const auto* const finished = std::get_if<job::TaskFinished>(&event)) {
      report_.tasks.push_back(finished->report);
      if (plan_.operation == Operation::kFit) {
        effects.fits[finished->key.index] = {{1}};
      }
      if (report_.tasks.size() == plan_.tasks) {
        effects.timer = now + plan_.gap;
      }
    } else if (const auto* const running = std::get_if<job::TaskProgressed>(&event)) {
      effects.fits[running->key.index] = {running->progress, running->key};
    } else if (std::holds_alternative<job::TimerExpired>(event)) {
      report_.round = ++summary_.round;
      effects.commits.push_back({.summary = summary_, .report = std::exchange(report_, {})});
      next_round(effects);
    } else if (std::holds_alternative<job::TaskDiverged>(event)) {
      effects.outcome = job::Outcome{false, "diverged", ""};
    }
  }

  [[nodiscard]] job::Progress progress() const override {
    return {.round = summary_.round + 1,
            .fraction = job::fraction_of(summary_.round, plan_.rounds)};
  }
  [[nodiscard]] std::string task_name(TaskKey key) const override {
    return fmt::format("task {}", key.index);
  }
  [[nodiscard]] job::ShareUnit share_unit() const override {
    return plan_.operation == Operation::kPredict ? job::ShareUnit::kRows
                                                  : job::ShareUnit::kSlotTime;
  }

 private:
  void next_round(job::Effects& effects) const {
    if (summary_.round == plan_.rounds) {
      effects.outcome = job::Outcome{true, "succeeded", ""};
      return;
    }
    for (std::uint32_t shard = 0; shard < plan_.tasks; ++shard) {
      effects.tasks.push_back({{summary_.round + 1, shard}, {plan_.operation}, plan_.rows});
      effects.tasks.back().input.shard = {sha256(std::to_string(shard)), plan_.shard_bytes};
      effects.tasks.back().output_bytes_max = plan_.output_bytes_max;
      effects.tasks.back().items = letter_items();
    }
  }

  TestJob plan_;
  job::Summary summary_;
  RoundReport report_;
};

}  // namespace

void SchedulerFixture::start(std::uint32_t nodes, const std::string& policy, std::uint32_t slots) {
  scheduler_.emplace(options_,
                     make_policy(policy, 1),
                     [this](const job::Definition&, const job::DurableState& state) {
                       return std::make_unique<TestKind>(jobs_.at(state.summary.kind),
                                                         state.summary);
                     });
  for (std::uint32_t count = 0; count < nodes; ++count) {
    add_node(NodeSource::kListed, slots);
  }
}

NodeId SchedulerFixture::add_node(NodeSource source, std::uint32_t slots) {
  const auto id = static_cast<NodeId>(nodes_.size());
  nodes_.emplace_back().beat.hello = {
      fmt::format("process{}", id), ml::arithmetic_id(), slots, 0, fmt::format("n{}", id)};
  perform(scheduler_->add_node({"node", static_cast<std::uint16_t>(id + 1)}, source, now_));
  beat_forever(id);
  return id;
}

void SchedulerFixture::beat(NodeId node) {
  perform(scheduler_->heartbeat(node, nodes_[node].beat, now_));
}

void SchedulerFixture::kill(NodeId node) {
  nodes_[node].responds = false;
  perform(scheduler_->node_gone(node, "connection refused", now_));
}

void SchedulerFixture::restart(NodeId node) {
  nodes_[node].responds = true;
  nodes_[node].beat.hello.incarnation += '+';
  beat(node);
}

StoredJob SchedulerFixture::define(const std::string& id, const TestJob& job) {
  jobs_[id] = job;
  StoredJob stored;
  stored.id = stored.durable.summary.kind = id;
  const auto specification = std::make_shared<JobSpecification>();
  if (job.runs_backbone) {
    specification->plan.emplace<PredictionPlan>().model.backbone.emplace();
  } else if (!job.finetune_runtime.empty()) {
    specification->plan.emplace<EnsemblePlan>().runtime = job.finetune_runtime;
  }
  stored.definition.specification = specification;
  stored.options = {.priority = job.priority, .nodes = job.nodes};
  if (job.operation == Operation::kPredict) {
    stored.durable.summary.rows = std::uint64_t{job.tasks} * job.rows;
    stored.durable.summary.batch_rows = job.rows;
  }
  return stored;
}

void SchedulerFixture::submit(const std::string& id, const TestJob& job) {
  const StoredJob stored = define(id, job);
  perform(
      scheduler_->submit({id, stored.definition, stored.options, {stored.durable.summary}}, now_));
}

void SchedulerFixture::control(const std::string& id, JobCommand command) {
  perform(scheduler_->control(id, command, now_));
}

void SchedulerFixture::perform(const Actions& actions) {
  scheduler_->check_invariants();
  const auto when_stored = [&](std::function<void()> event) {
    if (saves_) {
      after(1ms, std::move(event));
    }
  };
  const Overload performer{
      [&](const StartAttempt& attempt) { begin_attempt(attempt); },
      [&](const YieldAttempt& yield) {
        end_attempt_after(10ms, yield.task, AttemptStatus::kYielded);
      },
      [&](const CancelAttempt& cancel) {
        end_attempt_after(10ms, cancel.task, AttemptStatus::kCancelled);
      },
      [&](const Save& save) {
        when_stored([this, ticket = save.ticket] { perform(scheduler_->saved(ticket, now_)); });
      },
      [&](const Finalize& finalize) {
        when_stored([this, id = finalize.job] { perform(scheduler_->finalized(id, now_)); });
      },
      [](const auto&) {}};
  for (const Action& action : actions) {
    history_.push_back(action);
    std::visit(performer, action);
  }
}

void SchedulerFixture::run_for(Duration duration) {
  const TimePoint limit = now_ + duration;
  while (step(limit)) {
  }
  now_ = limit;
}

Duration SchedulerFixture::finish(const std::string& id) {
  const TimePoint begin = now_;
  while (!has_ended(job(id).state) && step(begin + 10min)) {
  }
  EXPECT_TRUE(has_ended(job(id).state)) << id;
  return now_ - begin;
}

void SchedulerFixture::save_all() { perform(scheduler_->saved(scheduler_->last_ticket(), now_)); }

double SchedulerFixture::results(const std::string& id) const {
  double count = 0;
  for (const auto& [address, tally] : job(id).tallies) {
    count += static_cast<double>(tally.tasks);
  }
  return count;
}

std::size_t SchedulerFixture::logged(const std::string& event) const {
  return static_cast<std::size_t>(std::ranges::count_if(
      all<Note>(), [&](const Note& note) { return note.event.event == event; }));
}

std::vector<std::string> SchedulerFixture::idle_reasons(const std::string& id) const {
  std::vector<std::string> reasons;
  for (const NodeExplanation& explanation : scheduler_->explain(job(id), now_)) {
    reasons.push_back(explanation.reason);
  }
  return reasons;
}

void SchedulerFixture::after(Duration delay, std::function<void()> event) {
  events_.emplace(now_ + delay, std::move(event));
}

void SchedulerFixture::beat_forever(NodeId node) {
  if (nodes_[node].responds) {
    beat(node);
  }
  after(1900ms, [this, node] { beat_forever(node); });  // Rare, so that it hides no missing tick.
}

void SchedulerFixture::begin_attempt(const StartAttempt& attempt) {
  const TaskId& id = attempt.request.id;
  const TestNode& target = nodes_[attempt.node];
  const Duration done(attempt.request.input.checkpoint.value_or(Blob{}).ref.bytes);
  EXPECT_TRUE(running_.emplace(id, Running{attempt.node, now_, done}).second);
  EXPECT_LE(std::ranges::count_if(
                running_, [&](const auto& entry) { return entry.second.node == attempt.node; }),
            target.beat.hello.slots);
  if (target.outcome) {
    end_attempt_after(1ms, id, *target.outcome);
    return;
  }
  const Duration remaining = (jobs_.at(id.job).task_time - done) * target.slowdown;
  end_attempt_after(remaining, id, AttemptStatus::kDone);
  if (target.confirms && remaining > 200ms) {
    after(200ms, [this, id, on = attempt.node] {
      perform(scheduler_->attempt_running(on, id, {}, now_));
    });
  }
}

void SchedulerFixture::end_attempt_after(Duration delay, const TaskId& id, AttemptStatus status) {
  after(delay, [this, id, status] {
    if (const auto entry = running_.extract(id)) {
      const auto [on, started_at, done_before] = entry.mapped();
      const Duration done = done_before + (now_ - started_at) / nodes_[on].slowdown;
      AttemptOutcome outcome{status, "injected"};
      outcome.result.output.ref.bytes = static_cast<std::uint64_t>(done.count());
      if (status == AttemptStatus::kWorkerFault) {
        outcome.result.output = make_blob(nodes_[on].items);
      }
      if (nodes_[on].uploads_payloads) {
        outcome.result.payloads.emplace_back().blob.pin = std::make_shared<int>();
      }
      outcome.result.compute_seconds = to_seconds(now_ - started_at);
      perform(scheduler_->attempt_ended(on, id, std::move(outcome), now_));
    }
  });
}

bool SchedulerFixture::step(TimePoint limit) {
  const TimePoint tick = scheduler_->wakeup(now_).value_or(TimePoint::max());
  const TimePoint event = events_.empty() ? TimePoint::max() : events_.begin()->first;
  if (std::min(tick, event) > limit) {
    return false;
  }
  now_ = std::min(tick, event);
  if (tick <= event) {
    perform(scheduler_->tick(now_));
  } else {
    events_.extract(events_.begin()).mapped()();
  }
  return true;
}

}  // namespace gradmill::coordinator
