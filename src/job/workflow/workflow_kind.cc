#include "job/workflow/workflow_kind.h"

#include <deque>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/binary_codec.h"
#include "base/diagnostic.h"
#include "base/spilled_bytes.h"
#include "job/planted.h"
#include "job/task_output.h"
#include "protocol/job_status.h"

namespace gradmill::job {
namespace {

// This entry counts the starts of the current computation. Data that exhausts the executor's memory
// would otherwise crash it again after every restart.
constexpr std::uint32_t kStartsEntry = 0;
constexpr int kStartsMax = 20;

constexpr std::size_t kOpenTasksMax = 1024;

/// Gives `output` its digest and stores it. Returns its pin.
std::shared_ptr<void> store_output(Blob& output, Preparer& preparer) {
  if (output.bytes == nullptr) {
    return output.pin;
  }
  const std::string_view bytes = verified_bytes(output);
  if (output.ref.digest == Digest()) {
    output = {{sha256(bytes), bytes.size()}, share_or_spill(std::string(bytes))};
  }
  return preparer.store(output);
}

class WorkflowKind final : public Kind {
 public:
  WorkflowKind(const Definition& definition,
               const DurableState& state,
               std::shared_ptr<Preparer> preparer)
      : specification_(definition.specification),
        preparer_(std::move(preparer)),
        summary_(state.summary),
        outputs_(planted("embeddings-forgotten") ? decltype(outputs_)() : state.outputs) {
    if (state.entries.contains(kStartsEntry)) {
      starts_ = std::stoi(state.entries.at(kStartsEntry).document);
    }
  }

  void handle(Event event, TimePoint /*now*/, Effects& effects) override {
    if (const auto* const start = std::get_if<Started>(&event)) {
      // Only restarts of the executor count, so a job that a user resumes has all its starts again.
      starts_ = start->follows_restart ? starts_ : 0;
      proceed(effects);
    } else if (const auto* const task = std::get_if<TaskFinished>(&event)) {
      store_result(task->key, task->result, effects);
    } else if (std::holds_alternative<TaskDiverged>(event)) {
      effects.outcome = Outcome{false, "internal", "nodes reported that a stage diverged"};
    } else if (std::holds_alternative<Committed>(event)) {
      const Then then = std::move(on_durable_.front());
      on_durable_.pop_front();
      then(effects);
    }
  }

  [[nodiscard]] Progress progress() const override {
    const std::uint64_t total = summary_.rows + summary_.items;
    const auto tasks = static_cast<std::uint32_t>(open_.empty() ? 0 : step_->tasks.size());
    return {.tasks_done = open_.empty() ? 0 : static_cast<std::uint32_t>(started_ - open_.size()),
            .tasks = tasks,
            .fraction = fraction_of(summary_.rows_done + summary_.items_done, total),
            .is_steady = total > 0};
  }

  [[nodiscard]] std::string task_name(TaskKey key) const override {
    return stage_.empty() ? fmt::format("batch {} of the embeddings", key.index + 1)
                          : fmt::format("task {} of the stage '{}'", key.index + 1, stage_);
  }

 private:
  using Then = std::function<void(Effects&)>;

  /// Adds a commit of the summary. Later steps load what it stores, so `then` waits until it is
  /// durable.
  Commit& commit(Effects& effects, Then then) {
    on_durable_.push_back(std::move(then));
    return effects.commits.emplace_back(Commit{summary_});
  }

  /// Starts further tasks of the current step or, once all are durable, the next step.
  void proceed(Effects& effects) {
    for (; started_ < step_->tasks.size() && open_.size() < kOpenTasksMax; ++started_) {
      Task& task = step_->tasks[started_];
      open_[task.key] = task.rows;
      stage_ = task.input.stage;
      effects.tasks.push_back(std::move(task));
    }
    if (open_.empty()) {
      count_start(effects);
    } else if (step_->on_results && unreported_.size() >= step_->results_per_call) {
      read_data(effects,
                [report = step_->on_results, results = std::exchange(unreported_, {})](
                    const BlobLoader& load, const std::stop_token& /*stop*/) -> Then {
                  report(results, load);
                  return [](Effects& /*later*/) {};
                });
    }
  }

  /// Calls advance(), unless it has been started too often without a result.
  void count_start(Effects& effects) {
    if (++starts_ <= kStartsMax) {
      commit(effects, [this](Effects& later) { advance(later); }).entries[kStartsEntry] =
          Entry{std::to_string(starts_)};
      return;
    }
    commit(effects, [](Effects& /*later*/) {}).entries[kStartsEntry] = std::nullopt;
    effects.outcome =
        Outcome{false,
                "interrupted",
                fmt::format("the coordinator stopped {} times while it read the data; if it ran "
                            "out of memory, train on a local copy of the data",
                            kStartsMax)};
  }

  /// Runs `work` as a computation, and then what it returns. Bad data fails the job.
  static void read_data(
      Effects& effects,
      const std::function<Then(const BlobLoader&, const std::stop_token&)>& work) {
    const auto run = [work](const BlobLoader& load, const std::stop_token& stop) -> Continuation {
      try {
        return [then = work(load, stop)](TimePoint /*now*/, Effects& later) { then(later); };
      } catch (const Error& error) {
        if (error.code() != ErrorCode::kInvalidInput && error.code() != ErrorCode::kNotAllowed) {
          throw;
        }
        const Outcome outcome = {false, kInvalidInputReason, encode_diagnostic(error.diagnostic())};
        return [outcome](TimePoint /*now*/, Effects& later) { later.outcome = outcome; };
      }
    };
    effects.computations.push_back({.run = run, .reads_data = true});
  }

  void advance(Effects& effects) {
    const DurableState state = {.summary = summary_, .outputs = outputs_};
    read_data(effects,
              [this, state, job = specification_, preparer = preparer_](
                  const BlobLoader& load, const std::stop_token& stop) -> Then {
                const auto step =
                    std::make_shared<WorkflowStep>(preparer->advance(*job, state, load, stop));
                std::vector<std::shared_ptr<void>> pins;
                for (auto& [key, output] : step->commit.outputs) {
                  pins.push_back(store_output(output, *preparer));
                }
                return [this, step, pins](Effects& later) {
                  summary_ = step->commit.summary;
                  Commit& change =
                      commit(later, [this, step, pins](Effects& last) { perform(step, last); });
                  change = step->commit;
                  if (!change.successor) {
                    starts_ = 0;
                    change.entries[kStartsEntry] = std::nullopt;
                  }
                };
              });
  }

  /// Continues a step whose commit is durable.
  void perform(std::shared_ptr<WorkflowStep> step, Effects& effects) {
    for (const auto& [key, output] : std::exchange(step->commit.outputs, {})) {
      outputs_[key] = output.ref;
    }
    step_ = std::move(step);
    started_ = 0;
    unreported_.clear();
    effects.outcome = step_->outcome;
    if (!step_->outcome) {
      proceed(effects);
    }
  }

  void store_result(TaskKey key, const TaskResult& result, Effects& effects) {
    const auto run = [this, key, result, preparer = preparer_](
                         const BlobLoader& /*load*/,
                         const std::stop_token& /*stop*/) -> Continuation {
      std::map<std::uint64_t, Blob> outputs = outputs_of(key, result);
      for (auto& [part, output] : outputs) {
        output.pin = store_output(output, *preparer);
      }
      return [this, key, outputs](TimePoint /*now*/, Effects& later) {
        if (step_->counted != nullptr) {
          summary_.*step_->counted += open_.at(key);
        }
        const auto on_durable = [this, key, outputs](Effects& last) {
          for (const auto& [part, output] : outputs) {
            outputs_[part] = output.ref;
          }
          unreported_[key.index] = outputs_[output_key(key)];
          open_.erase(key);
          proceed(last);
        };
        commit(later, on_durable).outputs = outputs;
      };
    };
    effects.computations.push_back({run});
  }

  const std::shared_ptr<const JobSpecification> specification_;
  const std::shared_ptr<Preparer> preparer_;
  Summary summary_;
  std::map<std::uint64_t, BlobRef> outputs_;
  int starts_ = 0;
  std::deque<Then> on_durable_;  // For each unacknowledged commit.

  std::shared_ptr<WorkflowStep> step_ = std::make_shared<WorkflowStep>();
  std::size_t started_ = 0;                // The step's tasks that the executor has received.
  std::map<TaskKey, std::uint64_t> open_;  // The rows of those that are not durable.
  TaskOutputs unreported_;                 // For WorkflowStep::on_results.
  std::string stage_;
};

}  // namespace

std::map<std::uint64_t, Blob> outputs_of(TaskKey task, TaskResult result) {
  std::map<std::uint64_t, Blob> outputs = {{output_key(task), std::move(result.output)}};
  for (std::uint64_t part = kFirstPayloadPart; Payload& payload : result.payloads) {
    hash_payload(payload);
    payload.md5.clear();
    outputs[output_key(task, part++)] = payload.blob;
  }
  if (!result.payloads.empty()) {
    outputs[output_key(task, kPayloadListPart)] = make_blob(encode_binary(result.payloads));
  }
  return outputs;
}

std::unique_ptr<Kind> make_workflow_kind(const Definition& definition,
                                         const DurableState& state,
                                         std::shared_ptr<Preparer> preparer) {
  return std::make_unique<WorkflowKind>(definition, state, std::move(preparer));
}

}  // namespace gradmill::job
