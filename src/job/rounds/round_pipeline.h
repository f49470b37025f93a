// What training in rounds does with the results of its tasks: aggregate, validate and commit.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>

#include "job/kind_services.h"
#include "job/rounds/training_state.h"

namespace gradmill::job {

/// The arguments of make_kind() for a training job.
struct TrainingSetup {
  Definition definition;
  RoundValidator validate;
  WeightDigests digests = WeightDigests::kComputed;
  bool has_direct_transfers = false;
};

/// The results that make up a round.
struct RoundUpdate {
  /// Returns the next model, or nothing if its weights are not finite. Runs in a Computation.
  std::function<std::optional<ModelState>(
      const ModelState&, const BlobLoader&, const std::stop_token&)>
      aggregate;
  RoundReport report;  ///< Only `tasks` and `missing` need to be set.
};

/// Takes a job's rounds through three stages, in order, and decides its outcome. Not thread-safe.
///
/// The next round can start as soon as a round is aggregated, while validation and storage lag
/// behind. The outcome depends only on validated rounds, and so not on the length of that lag.
class RoundPipeline {
 public:
  /// `on_progress` is called after a stage has advanced, unless the pipeline is closed.
  RoundPipeline(TrainingSetup setup, const DurableState& durable, Continuation on_progress);
  RoundPipeline(const RoundPipeline&) = delete;
  RoundPipeline& operator=(const RoundPipeline&) = delete;

  [[nodiscard]] const Definition& definition() const { return setup_.definition; }
  [[nodiscard]] const RoundsPlan& plan() const { return *definition().specification->rounds(); }
  [[nodiscard]] bool has_direct_transfers() const { return setup_.has_direct_transfers; }
  /// Returns the number of aggregated rounds.
  [[nodiscard]] std::uint32_t rounds() const {
    return validated_.summary.round + static_cast<std::uint32_t>(unvalidated_.size());
  }
  /// Returns the model after the last aggregated round.
  [[nodiscard]] const ModelState& model() const {
    return unvalidated_.empty() ? validated_.model : unvalidated_.back().model;
  }
  /// Returns whether the job needs no further rounds.
  [[nodiscard]] bool is_closed() const {
    return ended_ || divergence_ || rounds() == plan().rounds;
  }
  [[nodiscard]] bool can_submit() const;
  /// Returns whether the job should wait for the store, to bound its memory use and unsaved work.
  [[nodiscard]] bool is_store_behind(TimePoint now) const;

  /// Sets the outcome if it is decided, as it may be when a job resumes.
  void end_if_decided(Effects& effects);
  /// Times the next round from `now` instead of from the previous aggregation.
  void start_timing(TimePoint now) { round_started_ = now; }
  /// Adds the next round. Requires can_submit().
  void submit(RoundUpdate update, TimePoint now, Effects& effects);
  /// Fails the job once the aggregated rounds are validated, unless they stop it early.
  void diverge(std::string cause, Effects& effects);

  /// Handles the Committed event.
  void acknowledge() { unsaved_.pop_front(); }

 private:
  struct AggregatedRound {
    ModelState model;
    RoundReport report;
  };

  void aggregated(const std::optional<ModelState>& next, TimePoint now, Effects& effects);
  void advance(TimePoint now, Effects& effects);
  void start_validation(Effects& effects);
  void commit_round(const ValidationResult& validation, TimePoint now, Effects& effects);

  const TrainingSetup setup_;
  const Continuation on_progress_;
  TimePoint round_started_{};
  TimePoint submitted_at_{};
  std::optional<RoundUpdate> aggregating_;
  std::deque<AggregatedRound> unvalidated_;
  bool validating_ = false;  // The first of `unvalidated_`.
  TrainingState validated_;
  std::deque<TimePoint> unsaved_;  // When each unacknowledged commit was made.
  std::optional<std::string> divergence_;
  bool ended_ = false;
};

}  // namespace gradmill::job
