// The two strategies by which an ensemble job turns its fits into tasks.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "job/ensemble/saved_fit.h"
#include "job/kind_services.h"

namespace gradmill::job {

/// Receives what happens to the started fits, which are identified by their index in the job.
class FitObserver {
 public:
  virtual ~FitObserver() = default;

  virtual void progressed(std::uint32_t fit, FitUpdate update, Effects& effects) = 0;
  virtual void checkpointed(std::uint32_t fit,
                            std::vector<Blob> checkpoint,
                            TimePoint now,
                            Effects& effects) = 0;
  virtual void finished(std::uint32_t fit, SavedFit result, Effects& effects) = 0;
  virtual void diverged(std::uint32_t fit, Effects& effects) = 0;
};

/// A part of a Kind, with the same rules. Its task keys have a positive round.
class RunningFits {
 public:
  virtual ~RunningFits() = default;

  /// `checkpoint` is empty for a new fit. The fit may finish within the call.
  virtual void start(std::uint32_t fit,
                     const ml::FitSpec& spec,
                     std::vector<Blob> checkpoint,
                     Effects& effects) = 0;
  /// Offers ml::Stage::likely_fits, which replace the earlier ones and would get the indices from
  /// `first`. The observer learns of them only if they are started.
  virtual void speculate(std::span<const ml::FitSpec> /*likely*/,
                         std::uint32_t /*first*/,
                         Effects& /*effects*/) {}
  /// Cancels the fits from index `first` on.
  virtual void cancel_from(std::uint32_t first, Effects& effects) = 0;
  /// Handles the events of its tasks, and ignores all others.
  virtual void handle(Event event, TimePoint now, Effects& effects) = 0;
  [[nodiscard]] virtual std::string task_name(TaskKey key) const = 0;
};

/// Runs each fit as one resumable task on the job's only shard. Here and below, the arguments must
/// outlive the result.
[[nodiscard]] std::unique_ptr<RunningFits> make_whole_fits(const Definition& definition,
                                                           FitObserver& observer);

/// Runs each fit in rounds, with one task per shard; see ml::FitInRounds. The fits of a stage take
/// turns, so one fills the slots while another waits at its barrier.
[[nodiscard]] std::unique_ptr<RunningFits> make_round_fits(const Definition& definition,
                                                           FitObserver& observer,
                                                           const KindServices& services);

}  // namespace gradmill::job
