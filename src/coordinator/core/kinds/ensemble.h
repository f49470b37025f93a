// An ensemble: members side by side.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "coordinator/core/kinds/training.h"

namespace gradmill::coordinator {

/// All members that the job lacks are tasks at once. They join its weights one at a time and in
/// their order, each as a round that is validated and made durable: there is a model from the first
/// on, and a restart repeats only those from the first unfinished one on. The trials of a search go
/// before them in the same way, a rung at a time.
class EnsembleWork final : public TrainingWork {
 public:
  using TrainingWork::TrainingWork;

  [[nodiscard]] const char* name() const override {
    return plan().rule.search > 0 ? "search" : "ensemble";
  }
  [[nodiscard]] std::string in_words() const override;
  [[nodiscard]] std::string done_in_words() const override;
  [[nodiscard]] std::string name_of(const Job& job, std::uint32_t task) const override;
  void describe(const Job& job, std::uint32_t task, TaskOffer& offer) const override;
  /// The job fails once all members before this one have joined, so that what it keeps does not
  /// depend on which node was faster. These are its only tasks until then.
  void task_diverged(const WorkEvent& event, std::uint32_t task) override;
  Blob release() override;

 private:
  void begin_tasks(const WorkEvent& event) override;
  [[nodiscard]] std::vector<std::uint32_t> tasks_of_step(const Round& round) const override;
  [[nodiscard]] RoundReport close_step(const WorkEvent& event) override;
  /// Of a fit, from 1, for people.
  [[nodiscard]] std::string fit_in_words(std::uint32_t fit) const;
  /// The task of the member that is to join next.
  [[nodiscard]] std::uint32_t next_task(const Round& round) const {
    return rounds_advanced() + 1 - round.number();
  }

  Blob offered_;  // the weights when the tasks began, so that a node is sent them once
  TimePoint last_step_{};
  std::uint32_t before_diverged_ = 0;  // the number of members before one that has diverged
};

}  // namespace gradmill::coordinator
