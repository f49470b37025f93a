#include "corruption/corrupting_executor.h"

#include <deque>
#include <map>
#include <mutex>
#include <utility>

#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "compute_node/worker/worker.h"
#include "coordinator/service/null_link.h"
#include "coordinator/service/task_run.h"
#include "model/evaluation/validation_rows.h"
#include "net/rpc/blob_transfer.h"
#include "wire/task_convert.h"

namespace gradmill::corruption_test {
namespace {

using coordinator::AttemptOutcome;
using coordinator::AttemptStatus;
using std::chrono::milliseconds;

bool is_accepted(const AttemptOutcome& outcome) {
  return outcome.status == AttemptStatus::kDone || outcome.status == AttemptStatus::kYielded ||
         outcome.status == AttemptStatus::kWorkerFault;
}

/// Names a task's operation and stage, and the ways in which the parts of its result travel.
std::set<std::string> shape_of(const job::Task& task, const AttemptOutcome& outcome) {
  const TaskResult& result = outcome.result;
  std::set<std::string> shape = {
      operation_name(task.input.operation),
      result.output.ref.bytes > kInlineBytesMax ? "chunked output" : "inline output"};
  if (task.input.operation == Operation::kStage) {
    shape.insert("stage " + task.input.stage);
  }
  if (outcome.status == AttemptStatus::kYielded) {
    shape.insert("checkpoint");
  }
  if (!task.destination.empty()) {
    shape.insert("object in a bucket");
  }
  for (const Payload& payload : result.payloads) {
    const std::string relayed = are_inline(result.payloads) ? "inline" : "chunked";
    shape.insert((payload.blob.pin != nullptr ? "stored" : relayed) +
                 (payload.slices.empty() ? " payload" : " slices"));
  }
  return shape;
}

}  // namespace

std::string operation_name(Operation operation) {
  switch (operation) {
    case Operation::kTrainShard:
      return "train shard";
    case Operation::kFit:
      return "fit";
    case Operation::kFitRound:
      return "fit round";
    case Operation::kPredict:
      return "predict";
    case Operation::kEmbed:
      return "embed";
    case Operation::kStage:
      return "stage";
  }
  return "";
}

/// Converts the messages as a connection does, and passes them to a worker.
class CorruptingExecutor::Link final : public coordinator::NullLink {
 public:
  explicit Link(MemoryObjects& objects) : objects_(objects) {}

  TaskResponse run_task(const TaskRequest& request, milliseconds /*wait*/) override {
    const std::lock_guard lock(start_);
    const TaskResponse response =
        worker_.run(fence_, wire::request_from(wire::to_wire(request)), {});
    if (!request.input.checkpoint) {
      static_cast<void>(worker_.poll(fence_, request.id, true, {}));
    }
    return received(response);
  }
  TaskResponse poll_task(const TaskId& task, bool yield, milliseconds wait) override {
    return received(worker_.poll(fence_, task, yield, wait));
  }
  void cancel_task(const TaskId& task) override { worker_.cancel(fence_, task); }
  void put_blob(const Blob& blob) override { worker_.put_blob(fence_, blob); }
  Blob get_blob(const BlobRef& ref) override {
    const Blob blob = worker_.get_blob(fence_, ref);
    return rpc::receive_chunks(ref, ref.bytes, [&](std::uint64_t offset, std::int32_t max) {
      return std::string(blob.bytes->substr(offset, static_cast<std::size_t>(max)));
    });
  }
  TransferResponse transfer(const TransferRequest& request, milliseconds /*wait*/) override {
    for (const PresignedBlob& blob : request.blobs) {
      if (!request.is_upload) {
        put_blob({blob.ref, objects_.download(blob.request, blob.ref.bytes)});
      } else if (!objects_.upload(blob.request, *worker_.get_blob(fence_, blob.ref).bytes)) {
        return {true, "BadDigest"};
      }
    }
    return {true, ""};
  }

  std::optional<faults::Corruption> corruption;

 private:
  static TaskResponse received(const TaskResponse& response) {
    return wire::response_from(wire::to_wire(response));
  }
  node::TaskFaults task_faults() {
    return {.begin = [this] { const std::lock_guard lock(start_); },
            .slowdown_delay = {},
            .corrupt =
                [this](TaskResponse& response) {
                  if (corruption) {
                    faults::corrupt(response, *corruption);
                  }
                }};
  }

  MemoryObjects& objects_;
  const Fence fence_ = {"cluster", 1};
  std::mutex start_;  // Holds a task back until it has been asked to yield.
  node::Worker worker_{{.faults = task_faults()}, node::LoadSimulation(0, 1, "node:1")};
};

CorruptingExecutor::CorruptingExecutor(bool is_direct, bool corrupts)
    : is_direct_(is_direct), corrupts_(corrupts), link_(std::make_unique<Link>(*objects_)) {}

CorruptingExecutor::~CorruptingExecutor() = default;

BlobLoader CorruptingExecutor::loader() const {
  return std::bind_front(&MemoryObjects::load, objects_);
}

AttemptOutcome CorruptingExecutor::attempt(const job::Task& task,
                                           std::optional<faults::Corruption> corruption) {
  const TaskId id = {"job", task.key.step, task.key.index, ++attempts_};
  coordinator::UploadTracker uploads;
  coordinator::NodeAccess access;
  link_->corruption = corruption;
  AttemptOutcome outcome = coordinator::run_attempt(
      *link_,
      {.request = {.id = id, .input = task.input}, .task = std::make_shared<job::Task>(task)},
      uploads,
      {.intent = [] { return coordinator::AttemptIntent::kRun; },
       .on_running = [](const ml::FitProgress&) {},
       .load = loader(),
       .stores = {objects_.get(), objects_.get()},
       .access = is_direct_ ? &access : nullptr});
  link_->cancel_task(id);
  return outcome;
}

AttemptOutcome CorruptingExecutor::run_task(const job::Task& task) {
  AttemptOutcome outcome = attempt(task, std::nullopt);
  const std::set<std::string> shape = shape_of(task, outcome);
  if (!corrupts_ || !is_accepted(outcome) || !swept_shapes_.insert(shape).second) {
    return outcome;
  }
  covered_.insert(shape.begin(), shape.end());
  for (int kind = 0; kind < std::to_underlying(faults::CorruptionKind::kCount); ++kind) {
    // The first position is in the first payload, and the second at the end of the output.
    for (const double position : {0.01, 1 - 1e-12}) {
      outcome =
          attempt(task, faults::Corruption{static_cast<faults::CorruptionKind>(kind), position});
      if (is_accepted(outcome)) {
        ADD_FAILURE() << fmt::format("accepted kind {} at {} of {}", kind, position, shape);
        return outcome;
      }
      // A response that cannot be decoded counts as a lost connection. Both are retried.
      EXPECT_TRUE(outcome.status == AttemptStatus::kInvalidResult ||
                  outcome.status == AttemptStatus::kConnectionLost)
          << outcome.message;
    }
  }
  return attempt(task, std::nullopt);
}

void CorruptingExecutor::save(const job::Commit& commit, FinishedJob& job) {
  for (const auto& [key, output] : commit.outputs) {
    if (output.bytes != nullptr) {
      objects_->keep(output);
    }
    history_.push_back(
        fmt::format("output {}: {}", key, sha256(*objects_->load(output.ref).bytes).hex()));
  }
  if (commit.report) {
    for (const job::TaskReport& task : job.reports.emplace_back(*commit.report).tasks) {
      history_.push_back(fmt::format("loss {}", task.loss));
    }
  }
  job.state.apply(commit);
}

FinishedJob CorruptingExecutor::run(job::Definition definition,
                                    std::shared_ptr<job::Preparer> preparer) {
  FinishedJob job = {std::move(definition)};
  const BlobLoader load = loader();
  save(job::initial_commit(job.definition, load), job);
  evaluation::ValidationCacheBudget budget(0);
  const bool has_rounds = job.definition.specification->rounds() != nullptr;
  const auto kind = job::make_kind(
      job.definition,
      job.state,
      {.validate = has_rounds ? job::make_validator(job.definition, load, budget) : nullptr,
       .preparer = std::move(preparer),
       .has_direct_transfers = is_direct_});

  std::map<TaskKey, job::Task> tasks;
  std::deque<job::Computation> computations;
  std::deque<job::Event> events = {job::Started{}};
  for (TimePoint now{};;) {
    job::Effects effects;
    if (!events.empty()) {
      kind->handle(std::move(events.front()), now, effects);
      events.pop_front();
    } else if (!computations.empty()) {
      computations.front().run(load, {})(now, effects);
      computations.pop_front();
    } else if (!tasks.empty()) {
      auto& [key, task] = *tasks.begin();
      AttemptOutcome outcome = run_task(task);
      require_input(is_accepted(outcome), "a task has failed: " + outcome.message);
      if (outcome.status == AttemptStatus::kYielded) {
        task.input.checkpoint = outcome.result.output;
        events.emplace_back(job::TaskCheckpointed{key, outcome.result.output});
      } else {
        const job::TaskReport report = {.shard = key.index,
                                        .node = "node:1",
                                        .epochs = outcome.result.epochs,
                                        .loss = outcome.result.loss};
        events.emplace_back(job::TaskFinished{key, std::move(outcome.result), report});
        tasks.erase(tasks.begin());
      }
    } else {
      now += std::chrono::hours(1);
      require_input(now < TimePoint(std::chrono::hours(100)), "the job is stuck");
      events.emplace_back(job::TimerExpired{});
    }

    for (const TaskKey key : effects.cancelled) {
      tasks.erase(key);
    }
    for (const job::Task& task : effects.tasks) {
      tasks.emplace(task.key, task);
    }
    computations.append_range(effects.computations);
    for (const job::Commit& commit : effects.commits) {
      if (commit.successor) {
        return run(commit.successor->definition);
      }
      save(commit, job);
      events.emplace_back(job::Committed{});
    }
    if (effects.outcome) {
      require_input(effects.outcome->succeeded, "the job has failed: " + effects.outcome->message);
      return job;
    }
  }
}

}  // namespace gradmill::corruption_test
