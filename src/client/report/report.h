// The final result and timing report of a job.
#pragma once

#include <iosfwd>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>
#include <nlohmann/json_fwd.hpp>
#include <wire/coordinator_types.h>

#include "client/request/request.h"
#include "protocol/job_specification.h"
#include "table/profile/schema.h"

namespace gradmill::client {

/// The client's view of a job: its latest status and the round reports received so far.
struct FollowedJob {
  wire::JobStatus status;
  std::vector<wire::RoundReport> rounds;
  std::string validation{};  ///< See Leaderboard::validation.
  // The remaining fields are set only by the process that submitted the job.
  std::optional<table::Schema> table{};
  std::string output{};         ///< The path of the saved model, or empty.
  bool reports_epochs = false;  ///< Whether the JSON result includes the learning curve.
  std::string location{};       ///< Where the job ran, such as "on this machine".
  bool is_positional = false;   ///< See TrainRequest.

  /// Returns whether the job consists of fits. One network is displayed as an ensemble of one fit.
  [[nodiscard]] bool is_ensemble() const {
    return !status.kind.empty() && status.kind != "training" && status.kind != "prediction";
  }
  [[nodiscard]] bool is_single_fit() const { return is_ensemble() && status.rounds == 1; }
  /// Returns the noun that progress messages use for a job's unit of work.
  [[nodiscard]] const char* step() const { return is_ensemble() ? "fit" : "round"; }
};

/// Returns whether a training job is in one of the stages before fitting.
[[nodiscard]] inline bool is_preparing(const wire::JobStatus& job) {
  return job.stage == "reading" || job.stage == "embedding" || job.stage == "encoding";
}

/// Returns the round that produced the job's final model: the best round if the job tracks it,
/// otherwise the last round. Returns null if no round has completed.
[[nodiscard]] const wire::RoundReport* result_round(const FollowedJob& job);

/// Returns a round's validation error as JSON, or JSON null if the round was not validated.
[[nodiscard]] nlohmann::ordered_json error_to_json(const wire::RoundReport& round);

/// Returns the epochs so far of a single fit that measures loss and accuracy on both its training
/// and its validation data. They are worth a line each. It needs the task reports.
[[nodiscard]] std::span<const wire::EpochMetrics> detailed_epochs(const FollowedJob& job);

/// Returns the measured time of one of the detailed_epochs(), if it is known.
[[nodiscard]] std::optional<double> epoch_seconds(const FollowedJob& job,
                                                  const wire::EpochMetrics& point);

/// Returns the learning curve for a JSON report. An ensemble's values are means over the members
/// that had not stopped early, each validated on its own held-out fold.
[[nodiscard]] nlohmann::ordered_json epochs_to_json(const FollowedJob& job);

/// Prints the result of a finished job as text or as a JSON object. Text is printed only on
/// success: the final validation error (with the best round and any skipped shards), or the summary
/// of a prediction job.
void write_result(std::ostream& to, const FollowedJob& job, Format format);

/// Prints one line per node with the number of the job's tasks that it completed, refused or
/// failed.
void write_nodes(std::ostream& to, const FollowedJob& job);

/// Returns the CSV for --timing: one row per round and per task, with times and attempt counts.
[[nodiscard]] std::string timing_csv(const std::vector<wire::RoundReport>& rounds);

}  // namespace gradmill::client
