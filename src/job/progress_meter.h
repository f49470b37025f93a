// Computes the progress that users see. Both executors use it, and no interface derives its own.
#pragma once

#include <chrono>
#include <optional>

#include "base/time.h"
#include "gradmill/progress.h"
#include "job/kind.h"

namespace gradmill::job {

/// Follows one job through its kinds, pauses and retries. It has no clock. Not thread-safe.
///
/// The time left is extrapolated from a window that begins and ends with an advance of the job. The
/// window is at least as long as the run was before it, so it leaves out start-up costs and spans
/// whole waves of parallel tasks. It moves forward whenever the running time has doubled.
class ProgressMeter {
 public:
  static constexpr std::chrono::seconds kWindowMin{3};
  /// A job that shares its slots waits briefly and often, which is part of its rate.
  static constexpr std::chrono::seconds kWaitMax{10};

  /// Begins a run: the life of one kind, which is created from these arguments.
  void start(const Definition& definition, const Summary& summary, TimePoint now);
  /// Records the run's state after an event. It `is_waiting` if it has tasks, but none is running.
  void update(const Progress& work, bool is_waiting, TimePoint now);
  /// Ends the run, and keeps only the fraction.
  void stop() { run_.reset(); }

  /// Returns the progress as of the last update. The stage and the counts follow from the
  /// arguments.
  [[nodiscard]] JobProgress read(const Definition& definition,
                                 const Summary& summary,
                                 bool has_succeeded = false) const;

 private:
  struct Advance {
    TimePoint at{};
    double fraction = 0;
  };

  /// The measurement of a rate, which starts anew after anything that would distort it.
  struct Window {
    TimePoint opened_at{};
    std::optional<Advance> first{};  // Unset until there is evidence.
    std::optional<Advance> next_first{};
    Advance last{};

    void add(Advance advance);
    /// Returns whether the job has not advanced for much longer than its rate explains.
    [[nodiscard]] bool is_stale(TimePoint now) const;
  };

  struct RunState {
    double from = 0;  // The part of the job's fraction that the kind's work covers.
    double to = 1;
    TimePoint now{};
    TimePoint worked_at{};
    Window window{};
    Progress work{};
    bool is_waiting = false;
  };

  double fraction_ = 0;
  std::optional<RunState> run_;
};

}  // namespace gradmill::job
