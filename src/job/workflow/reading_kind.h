// What the kinds that read raw data have in common.
#pragma once

#include <deque>
#include <functional>

#include "job/kind.h"

namespace gradmill::job {

/// A kind that alternates between long computations and commits of their results.
class ReadingKind : public Kind {
 public:
  [[nodiscard]] Progress progress() const override {
    const std::uint64_t total = summary_.rows + summary_.items;
    return {.fraction = fraction_of(summary_.rows_done + summary_.items_done, total),
            .is_steady = total > 0};
  }

 protected:
  using Step = std::function<void(Effects&)>;

  explicit ReadingKind(const DurableState& state);

  /// Runs `work` as a computation, and then the step that it returns. Bad data fails the job.
  static void read_data(Effects& effects,
                        const std::function<Step(const BlobLoader&, const std::stop_token&)>& work);

  /// Adds a commit of summary(). Later stages load what it stores, so `then` waits until it is
  /// durable.
  Commit& commit(Effects& effects, Step then);
  /// Handles the event Committed.
  void acknowledged(Effects& effects);

  /// Handles the event Started. Only restarts of the executor count against a computation, so a job
  /// that a user resumes has all its starts again.
  void started(const Started& event) { starts_ = event.follows_restart ? starts_ : 0; }
  /// Runs `then`, unless it has been started too often without a call to reset_starts().
  void count_start(Effects& effects, Step then);
  void reset_starts(Commit& change);

  [[nodiscard]] Summary& summary() { return summary_; }

 private:
  Summary summary_;
  int starts_ = 0;
  std::deque<Step> on_durable_;  // For each unacknowledged commit.
};

}  // namespace gradmill::job
