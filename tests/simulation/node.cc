#include "simulation/node.h"

#include <utility>

#include "base/error.h"
#include "job/ensemble/round_merge.h"
#include "job/ensemble/validation_task.h"
#include "job/model_evaluation.h"
#include "ml/ensemble/learner.h"
#include "model/evaluation/trained_members.h"
#include "protocol/items.h"

namespace gradmill::simulation {

using coordinator::AttemptOutcome;
using coordinator::AttemptStatus;

namespace {

constexpr Duration kStageTime = 400ms;

bool diverges(const Workload& job, const TaskRequest& request) {
  const TaskInput& input = request.input;
  return input.operation == Operation::kFit
             ? job.fits.diverges == ml::decode_fit_request(*input.weights.bytes).spec
             : input.operation == Operation::kTrainShard && job.diverges == request.id.key();
}

/// Like the message of a round and like a record, a checkpoint starts with its ml::FitSpec.
std::string checkpoint_prefix(const TaskId& task, const TaskInput& input) {
  return fmt::format("{}{} ", *input.weights.bytes, task.job);
}

Duration work_in_checkpoint(const TaskRequest& request) {
  if (!request.input.checkpoint) {
    return {};
  }
  const std::string text(*request.input.checkpoint->bytes);
  const std::string prefix = checkpoint_prefix(request.id, request.input);
  require(text.starts_with(prefix), "own_checkpoint", describe(request.id));
  return Duration(std::stoll(text.substr(prefix.size())));
}

}  // namespace

Node::Node(World& world, Monitor& monitor, std::string name, std::uint32_t slots)
    : world_(world),
      monitor_(monitor),
      hello_{.incarnation = name,
             .kernel_id = ml::arithmetic_id(),
             .slots = slots,
             .name = std::move(name)} {}

Duration Node::slot_time(const std::string& job) const {
  Duration total = slot_time_.contains(job) ? slot_time_.at(job) : Duration{};
  for (const auto& [task, attempt] : running_) {
    if (task.job == job) {
      total += world_.now() - attempt.started_at;
    }
  }
  return total;
}

bool Node::admit(std::uint64_t epoch) {
  if (!is_up()) {
    return false;
  }
  try {
    if (fence_.admit({"simulated", epoch}, world_.now())) {
      end_all(AttemptStatus::kCancelled);
    }
  } catch (const Error&) {
    return false;
  }
  monitor_.admitted(hello_.incarnation, epoch, world_.now());
  return true;
}

std::optional<Heartbeat> Node::heartbeat(std::uint64_t epoch) {
  if (!admit(epoch)) {
    return std::nullopt;
  }
  return Heartbeat{
      hello_, leaving_, std::chrono::floor<std::chrono::milliseconds>(world_.now() - started_at_)};
}

void Node::run(std::uint64_t epoch,
               const Workload& job,
               const coordinator::StartAttempt& start,
               Reply reply) {
  const TaskRequest& request = start.request;
  ++attempts_received_;
  if (!admit(epoch)) {
    return reply(AttemptOutcome{AttemptStatus::kConnectionLost});
  }
  if (leaving_ || running_.size() == hello_.slots) {
    return reply(AttemptOutcome{AttemptStatus::kBusy});
  }
  if (request.load_rule == LoadRule::kRefuseOrDelay &&
      world_.random.chance(conditions.load_probability)) {
    return reply(AttemptOutcome{AttemptStatus::kRefused});
  }
  if (start.confirm_start) {
    reply(std::nullopt);
  }
  const Duration done = work_in_checkpoint(request);
  running_[request.id] = {
      &job, request.input, std::move(reply), world_.now(), done, conditions.slowdown};
  if (job.poison == request.id.key()) {
    return crash(500ms);
  }
  const Operation operation = request.input.operation;
  const bool is_stage = operation == Operation::kEmbed || operation == Operation::kStage;
  const Duration work = is_stage ? kStageTime : job.task_time - done;
  const AttemptStatus status =
      diverges(job, request) ? AttemptStatus::kDiverged : AttemptStatus::kDone;
  world_.after(work * conditions.slowdown,
               [this, task = request.id, status] { end(task, status); });
  report_progress(request.id, request.input.is_resumable() ? 200ms : 1s);
}

double Node::fraction_done(const TaskId& task) const {
  if (!running_.contains(task) || !running_.at(task).input.is_resumable()) {
    return 0;
  }
  const Attempt& attempt = running_.at(task);
  const Duration done =
      attempt.resumed_from + (world_.now() - attempt.started_at) / attempt.slowdown;
  return std::min(1.0, to_seconds(done) / to_seconds(attempt.job->task_time));
}

void Node::report_progress(const TaskId& task, Duration interval) {
  world_.after(interval, [this, task, interval] {
    if (running_.contains(task)) {
      running_.at(task).reply(std::nullopt);
      report_progress(task, interval);
    }
  });
}

void Node::end(const TaskId& task, AttemptStatus status) {
  const auto found = running_.extract(task);
  if (!found) {
    return;
  }
  const Attempt& attempt = found.mapped();
  slot_time_[task.job] += world_.now() - attempt.started_at;
  if (status != AttemptStatus::kDone && status != AttemptStatus::kYielded) {
    attempt.reply(AttemptOutcome{status});
  } else if (world_.random.chance(conditions.fault_probability)) {
    attempt.reply(AttemptOutcome{conditions.fault, "injected fault"});
  } else {
    attempt.reply(
        AttemptOutcome{status, "", result_of(task, attempt, status == AttemptStatus::kYielded)});
  }
}

TaskResult Node::result_of(const TaskId& task, const Attempt& attempt, bool yielded) const {
  const Duration elapsed = world_.now() - attempt.started_at;
  std::string output;
  std::vector<Payload> payloads;
  if (yielded) {
    require(attempt.input.is_resumable(), "only_fits_yield", describe(task));
    const Duration done = attempt.resumed_from + elapsed / attempt.slowdown;
    output = checkpoint_prefix(task, attempt.input) + std::to_string(done.count());
  } else if (attempt.input.operation == Operation::kEmbed) {
    output = embedding_output(split_items(attempt.input.batch->values).front().bytes);
  } else if (attempt.input.stage == "echo") {
    payloads = {pack_payload({output = *attempt.input.weights.bytes})};
  } else if (attempt.input.stage == job::kMergeStage) {
    output = job::run_merge_of(
        attempt.job->specification.ensemble()->portfolio.candidates.front(),
        {.request = *attempt.input.weights.bytes,
         .attachments = attempt.input.attachments,
         .emit = [&](Payload payload) { payloads.push_back(std::move(payload)); }});
  } else if (attempt.input.stage == job::kValidationStage) {
    output = job::encode_evaluation({.metrics = {{"error", 0}}});
  } else if (attempt.input.stage == job::kSelectionStage) {
    output =
        job::encode_selection(ml::next_stage(attempt.job->specification.ensemble()->portfolio,
                                             evaluation::fit_records(attempt.input.attachments)));
  } else if (attempt.input.operation == Operation::kFitRound) {
    output =
        round_output(attempt.input.shard, *attempt.input.weights.bytes, attempt.input.attachments);
    if (attempt.input.slices > 0) {
      payloads = {pack_payload({std::exchange(output, {})})};
    }
  } else if (attempt.input.batch) {
    output = prediction_output(attempt.input.batch->values);
  } else {
    output = training_output(*attempt.job, task.key(), *attempt.input.weights.bytes);
  }
  std::ranges::for_each(payloads, hash_payload);
  return {.output = make_blob(std::move(output)),
          .compute_seconds = to_seconds(elapsed),
          .payloads = std::move(payloads)};
}

void Node::end_all(AttemptStatus status) {
  while (!running_.empty()) {
    end(running_.begin()->first, status);
  }
}

void Node::crash(Duration downtime) {
  world_.trace("{} exits for {:.3f} s", hello_.name, to_seconds(downtime));
  monitor_.node_crashed();
  end_all(AttemptStatus::kConnectionLost);
  started_at_ = world_.now() + downtime;
  hello_.incarnation += '+';
  leaving_ = false;
  fence_ = {};
}

void Node::shut_down(Duration downtime) {
  leaving_ = true;
  while (!running_.empty()) {
    const auto& [task, attempt] = *running_.begin();
    end(task, attempt.input.is_resumable() ? AttemptStatus::kYielded : AttemptStatus::kCancelled);
  }
  world_.after(1s, [this, downtime] { crash(downtime); });
}

}  // namespace gradmill::simulation
