// The part of running_fits.h that runs each fit as one task.
#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include <fmt/core.h>

#include "base/overload.h"
#include "job/ensemble/fit_task.h"
#include "job/ensemble/running_fits.h"

namespace gradmill::job {
namespace {

/// Shorter fits, in ml::FitCost::work, leave no gaps that are worth filling.
constexpr double kSpeculativeWorkMin = 1e10;
/// Tasks start in the order of their keys. Results count only in order, so a further candidate must
/// wait for all other fits, even the speculative ones, or a stopped job would have a poor model.
constexpr std::uint32_t kStepOfFurtherFits = 100;

class WholeFits final : public RunningFits {
 public:
  WholeFits(const Definition& definition, FitObserver& observer)
      : definition_(definition), observer_(observer) {}

  void start(std::uint32_t fit,
             const ml::FitSpec& spec,
             std::vector<Blob> checkpoint,
             Effects& effects) override {
    if (const auto found = find(spec); found != tasks_.end()) {
      found->second.fit = fit;
      deliver(found->first, effects);
      return;
    }
    Task& task = effects.tasks.emplace_back(fit_task(definition_, key_of(spec, {1, fit}), spec));
    if (!checkpoint.empty()) {
      task.input.checkpoint = std::move(checkpoint.front());
    }
    tasks_[task.key] = {spec, fit};
  }

  void speculate(std::span<const ml::FitSpec> likely,
                 std::uint32_t first,
                 Effects& effects) override {
    // A likely task that has started keeps its slot. The waiting ones are queued in the new order.
    cancel_if(
        [&](const FitTask& task) {
          return !task.fit && !task.result && !portfolio().is_further(task.spec.candidate) &&
                 !(task.progress && std::ranges::contains(likely, task.spec));
        },
        effects);
    ++speculative_round_;
    const auto work = [&](const ml::FitSpec& spec) {
      return portfolio().candidate(spec.candidate)->cost(definition_.shard_rows.front()).work;
    };
    std::vector<ml::FitSpec> longest_first(likely.begin(), likely.end());
    std::ranges::stable_sort(longest_first, std::greater(), work);
    for (const ml::FitSpec& spec : longest_first) {
      const TaskKey key = key_of(spec, {speculative_round_, first++});
      if (work(spec) >= kSpeculativeWorkMin && find(spec) == tasks_.end()) {
        effects.tasks.push_back(fit_task(definition_, key, spec));
        tasks_[key] = {spec};
      }
    }
  }

  void cancel_from(std::uint32_t first, Effects& effects) override {
    cancel_if(
        [&](const FitTask& task) { return !task.result && task.fit.value_or(first) >= first; },
        effects);
  }

  void handle(Event event, TimePoint now, Effects& effects) override {
    const Overload handler = {
        [&](TaskFinished& task) {
          FitTask& finished = tasks_.at(task.key);
          finished.progress = std::move(task.result.progress);
          finished.result = {std::move(task.result.output), std::move(task.report)};
          deliver(task.key, effects);
        },
        [&](TaskProgressed& task) {
          tasks_.at(task.key).progress = std::move(task.progress);
          deliver(task.key, effects);
        },
        [&](TaskCheckpointed& task) {
          if (const std::optional<std::uint32_t> fit = tasks_.at(task.key).fit) {
            observer_.checkpointed(*fit, {std::move(task.checkpoint)}, now, effects);
          }
        },
        [&](TaskDiverged& task) {
          if (const std::optional<std::uint32_t> fit = tasks_.extract(task.key).mapped().fit) {
            observer_.diverged(*fit, effects);
          }
        },
        [](auto&) {}};
    std::visit(handler, event);
  }

  [[nodiscard]] std::string task_name(TaskKey key) const override {
    const auto task = tasks_.find(key);
    return fmt::format(
        "fit {}", (task == tasks_.end() ? key.index : task->second.fit.value_or(key.index)) + 1);
  }

 private:
  struct FitTask {
    ml::FitSpec spec;
    std::optional<std::uint32_t> fit{};         // Unset while the task is speculative.
    std::optional<ml::FitProgress> progress{};  // Until it is delivered.
    std::optional<SavedFit> result{};
  };

  [[nodiscard]] const ml::Portfolio& portfolio() const {
    return definition_.specification->ensemble()->portfolio;
  }

  /// Returns `usual`, except for a further candidate. Its backtest precedes its other folds.
  [[nodiscard]] TaskKey key_of(const ml::FitSpec& spec, TaskKey usual) const {
    const std::uint32_t fits = portfolio().folds() + 1;
    return portfolio().is_further(spec.candidate)
               ? TaskKey{kStepOfFurtherFits, spec.candidate * fits + (spec.fold + 1) % fits}
               : usual;
  }

  std::map<TaskKey, FitTask>::iterator find(const ml::FitSpec& spec) {
    return std::ranges::find_if(tasks_, [&](const auto& task) { return task.second.spec == spec; });
  }

  /// Passes a task's progress and result on, once the task has become a fit of the job.
  void deliver(TaskKey key, Effects& effects) {
    FitTask& task = tasks_.at(key);
    if (task.fit && task.progress) {
      observer_.progressed(*task.fit, {*std::exchange(task.progress, {}), key}, effects);
    }
    if (task.fit && task.result) {
      FitTask ended = std::move(tasks_.extract(key).mapped());
      observer_.finished(*ended.fit, std::move(*ended.result), effects);
    }
  }

  void cancel_if(const std::function<bool(const FitTask&)>& is_unwanted, Effects& effects) {
    for (const auto& [key, task] : tasks_) {
      if (is_unwanted(task)) {
        effects.cancelled.push_back(key);
      }
    }
    std::erase_if(tasks_, [&](const auto& task) { return is_unwanted(task.second); });
  }

  const Definition& definition_;
  FitObserver& observer_;
  std::map<TaskKey, FitTask> tasks_;
  std::uint32_t speculative_round_ = 1;  // Higher keys start only if no fit of the stage waits.
};

}  // namespace

std::unique_ptr<RunningFits> make_whole_fits(const Definition& definition, FitObserver& observer) {
  return std::make_unique<WholeFits>(definition, observer);
}

}  // namespace gradmill::job
