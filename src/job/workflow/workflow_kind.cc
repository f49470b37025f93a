#include "job/workflow/workflow_kind.h"

#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/spilled_bytes.h"
#include "job/task_output.h"
#include "job/workflow/reading_kind.h"

namespace gradmill::job {
namespace {

/// Gives `output` its digest and stores it. Returns its pin.
std::shared_ptr<void> store_output(Blob& output, Preparer& preparer) {
  const std::string_view bytes = verified_bytes(output);
  if (output.ref.digest == Digest()) {
    output = {{sha256(bytes), bytes.size()}, share_or_spill(std::string(bytes))};
  }
  return preparer.store(output);
}

class WorkflowKind final : public ReadingKind {
 public:
  WorkflowKind(const Definition& definition,
               const DurableState& state,
               std::shared_ptr<Preparer> preparer)
      : ReadingKind(state),
        specification_(definition.specification),
        preparer_(std::move(preparer)),
        outputs_(state.outputs) {}

  void handle(Event event, TimePoint /*now*/, Effects& effects) override {
    if (const auto* const start = std::get_if<Started>(&event)) {
      started(*start);
      advance_if_idle(effects);
    } else if (const auto* const task = std::get_if<TaskFinished>(&event)) {
      store_result(task->key, task->result.output, effects);
    } else if (std::holds_alternative<Committed>(event)) {
      acknowledged(effects);
    }
  }

  [[nodiscard]] Progress progress() const override {
    Progress work = ReadingKind::progress();
    work.tasks = open_.empty() ? 0 : step_tasks_;
    work.tasks_done = work.tasks - static_cast<std::uint32_t>(open_.size());
    return work;
  }

  [[nodiscard]] std::string task_name(TaskKey key) const override {
    return fmt::format("task {} of the stage '{}'", key.shard + 1, stage_);
  }

 private:
  void advance_if_idle(Effects& effects) {
    if (open_.empty()) {
      count_start(effects, [this](Effects& later) { advance(later); });
    }
  }

  void advance(Effects& effects) {
    const DurableState state = {.summary = summary(), .outputs = outputs_};
    read_data(effects,
              [this, state, job = specification_, preparer = preparer_](
                  const BlobLoader& load, const std::stop_token& stop) -> Step {
                const auto step =
                    std::make_shared<WorkflowStep>(preparer->advance(*job, state, load, stop));
                std::vector<std::shared_ptr<void>> pins;
                for (auto& [key, output] : step->commit.outputs) {
                  pins.push_back(store_output(output, *preparer));
                }
                return [this, step, pins](Effects& later) {
                  summary() = step->commit.summary;
                  Commit& change =
                      commit(later, [this, step, pins](Effects& last) { perform(*step, last); });
                  change = step->commit;
                  if (!change.successor) {
                    reset_starts(change);
                  }
                };
              });
  }

  /// Continues a step whose commit is durable.
  void perform(WorkflowStep& step, Effects& effects) {
    for (const auto& [key, output] : step.commit.outputs) {
      outputs_[key] = output.ref;
    }
    step_tasks_ = static_cast<std::uint32_t>(step.tasks.size());
    for (Task& task : step.tasks) {
      open_[task.key] = step.counts_rows ? task.rows : 0;
      stage_ = task.input.stage;
      effects.tasks.push_back(std::move(task));
    }
    effects.outcome = step.outcome;
    if (!step.outcome) {
      advance_if_idle(effects);
    }
  }

  void store_result(TaskKey key, const Blob& result, Effects& effects) {
    const auto run = [this, key, result, preparer = preparer_](
                         const BlobLoader& /*load*/,
                         const std::stop_token& /*stop*/) -> Continuation {
      Blob output = result;
      const std::shared_ptr<void> pin = store_output(output, *preparer);
      return [this, key, output, pin](TimePoint /*now*/, Effects& later) {
        summary().rows_done += open_.at(key);
        outputs_[output_key(key)] = output.ref;
        const auto on_durable = [this, key, pin](Effects& last) {
          open_.erase(key);
          advance_if_idle(last);
        };
        commit(later, on_durable).outputs[output_key(key)] = output;
      };
    };
    effects.computations.push_back({run});
  }

  const std::shared_ptr<const JobSpecification> specification_;
  const std::shared_ptr<Preparer> preparer_;
  std::map<std::uint64_t, BlobRef> outputs_;
  std::map<TaskKey, std::uint64_t> open_;  // The rows to count for each task that is not durable.
  std::uint32_t step_tasks_ = 0;
  std::string stage_;
};

}  // namespace

std::unique_ptr<Kind> make_workflow_kind(const Definition& definition,
                                         const DurableState& state,
                                         std::shared_ptr<Preparer> preparer) {
  return std::make_unique<WorkflowKind>(definition, state, std::move(preparer));
}

}  // namespace gradmill::job
