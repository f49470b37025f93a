// What a job is: everything that decides its final bits.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/blob.h"
#include "ml/server_optimizer.h"
#include "ml/training_rule.h"
#include "protocol/prediction.h"

namespace gradmill {

/// What a prediction job is.
struct PredictionPlan {
  ServedModel model;
  std::uint32_t batch_rows = 0;  ///< Rows of a task, 1 to kBatchRowsMax, until that is changed.
  bool labelled = false;         ///< The rows' labels are true; else all of them are 0.
};

/// What the shards of a training were made of. It goes into the model, and changes no weight.
struct TableOrigin {
  std::string encoder;  ///< As table::Encoder::text(); empty: the rows are numbers as they were.
  std::vector<std::string> labels;  ///< Of the classes; empty: their numbers.
  Digest validation_rows;  ///< Equal for the same rows and targets, however encoded; zero: unknown.
  bool lacks_far_rows = false;  ///< Validation rows far beyond those of training were left out.
};

/// What a training job is. That of an ensemble, whose rule has members, has as many rounds and
/// shards as fits (ml/ensemble.h): each round adds the result of one, and each shard is the same
/// one with all rows.
struct TrainingPlan {
  ml::TrainingRule rule;
  ml::ServerRule server;
  std::uint32_t rounds = 0;          ///< >= 1.
  std::uint32_t validate_every = 1;  ///< Rounds from one validation to the next, >= 1.
  std::uint32_t early_stop = 0;  ///< End after this many rounds without a lower error; 0: never.
  /// Once a round has gone on for round_deadline it ends as soon as `quorum` shards are in; both 0:
  /// every round has all of its shards. A round without some is not exact.
  std::uint32_t quorum = 0;
  std::chrono::milliseconds round_deadline{0};
  std::vector<BlobRef> validation;  ///< Shards; an ensemble without is measured on its folds.
  std::optional<BlobRef> initial_weights;  ///< Instead of the seed's.
  bool keep_best = false;  ///< The result is the best validated round, as it is with early_stop.
  std::string metric{};    ///< Of protocol/metric.h, which says what is best; empty: the error.
  TableOrigin table{};

  [[nodiscard]] bool is_ensemble() const { return rule.members > 0; }
  [[nodiscard]] bool takes_best_round() const { return keep_best || early_stop > 0; }
};

/// A job as submitted. Immutable.
struct JobSpecification {
  std::variant<TrainingPlan, PredictionPlan> plan;  ///< What kind of job it is.
  /// Named by their index. Those of a prediction job have its rows, in order, whose labels are
  /// indices of the model's labels, or their number for one unknown to it.
  std::vector<BlobRef> shards;

  /// The plan of a training job, which it must be.
  [[nodiscard]] TrainingPlan& training() { return std::get<TrainingPlan>(plan); }
  [[nodiscard]] const TrainingPlan& training() const { return std::get<TrainingPlan>(plan); }
  /// That of a prediction job; null if it is none.
  [[nodiscard]] PredictionPlan* prediction() { return std::get_if<PredictionPlan>(&plan); }
  [[nodiscard]] const PredictionPlan* prediction() const {
    return std::get_if<PredictionPlan>(&plan);
  }
  [[nodiscard]] bool is_ensemble() const {
    return prediction() == nullptr && training().is_ensemble();
  }
  /// Every blob that the job needs, once: all fits of an ensemble have the same shard.
  [[nodiscard]] std::vector<BlobRef> blobs() const;
  /// Those, and the model file of a prediction job, which outlives the deletion of its version.
  [[nodiscard]] std::vector<BlobRef> stored_blobs() const;
};

/// Name and value of each number and choice that a recipe of training has, without those that the
/// others make void: they decide the bits, together with what is trained on what.
[[nodiscard]] std::vector<std::pair<std::string, std::string>> hyperparameters(
    const TrainingPlan& plan);

/// The job's identity: SHA-256 of a canonical text of the specification. It keys every random draw
/// and takes no part of ids, paths or nodes, so the same job submitted twice draws the same.
[[nodiscard]] Digest job_digest(const JobSpecification& specification);

/// Whether the error of this round, from 1, is to be known: every validate_every-th and the last
/// one's, with early_stop every round's, and of an ensemble each that adds a member.
[[nodiscard]] bool is_validated(const TrainingPlan& plan, std::uint32_t round);

/// Caps of a job; submissions beyond them are refused.
inline constexpr std::uint32_t kRoundsMax = 1'000'000;
inline constexpr std::size_t kShardsMax = 50'000;
/// An encoder travels in one call, beside labels and shards.
inline constexpr std::size_t kEncoderBytesMax = std::size_t{4} << 20U;
inline constexpr std::uint32_t kBatchRowsMax = 1'000'000;
/// The rows of a batch travel in one call.
inline constexpr std::uint64_t kBatchBytesMax = std::uint64_t{4} << 20U;
inline constexpr std::chrono::milliseconds kRoundDeadlineMin{1};
inline constexpr std::chrono::milliseconds kRoundDeadlineMax = std::chrono::hours(7 * 24);

}  // namespace gradmill
