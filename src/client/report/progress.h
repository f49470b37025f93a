// The progress display of a job.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iosfwd>
#include <optional>
#include <string>

#include "base/time.h"
#include "client/report/report.h"

namespace gradmill::client {

/// Formats a fit's latest metrics as ", epoch 3, loss 0.21, auc 0.9500", or "" if it has none.
[[nodiscard]] std::string latest_epoch_text(const wire::FitStatus& fit, const std::string& metric);

/// Formats one of the detailed_epochs() of a job whose metric is named `metric`.
[[nodiscard]] std::string epoch_scores_text(const wire::EpochMetrics& point,
                                            const std::string& metric);

/// Formats a completed fraction, rounded down so that only a finished job shows "100 %".
[[nodiscard]] std::string percent_done_text(double fraction, int decimals = 0);

/// Formats a job's estimate as ", 38 s left", or returns "" if it has none.
[[nodiscard]] std::string time_left_text(const wire::JobStatus& status);

/// Displays the progress that a job reports: as a bar on a terminal, otherwise as log lines. Not
/// thread-safe.
class Progress {
 public:
  /// Creates a progress display on `to`. `columns` is the terminal width, or 0 if `to` is not a
  /// terminal.
  Progress(std::ostream& to, unsigned columns, TimeSource now = TimePoint::clock::now);
  /// Logs every round and fit, and keeps the finished bar, as the positional client does.
  void log_every_step() { logs_every_step_ = true; }
  /// Updates the progress display. Call this whenever the job's status changes. It does not
  /// throw, because a display that fails must not end the job.
  void show(const FollowedJob& job) noexcept;
  /// Ends the bar's line, so that other output can follow. Erases it if a summary will follow.
  void finish();

 private:
  /// Prints a permanent line for each of the detailed_epochs() that is new.
  void print_epochs(const FollowedJob& job);
  /// Prints in full why the job waits for nodes, which would not fit beside a bar.
  void print_wait(const wire::JobStatus& status);
  void log_lines(const FollowedJob& job);
  void draw(const FollowedJob& job);
  /// Returns log lines for the validated rounds that have not been printed yet.
  [[nodiscard]] std::string new_rounds(const FollowedJob& job);
  /// Returns a log line if a prediction job has completed another 10 % of its rows, otherwise "".
  [[nodiscard]] std::string new_rows(const wire::JobStatus& status);
  /// Returns a log line about a job of fits if one is due, otherwise "".
  [[nodiscard]] std::string new_epochs(const FollowedJob& job);
  /// Formats the progress bar of a training job.
  [[nodiscard]] std::string round_line(const FollowedJob& job) const;

  std::ostream& to_;
  unsigned columns_;
  TimeSource now_;
  bool drawn_ = false;
  bool is_transient_ = false;  // Whether finish() erases the bar.
  bool logs_every_step_ = false;
  std::int64_t next_round_line_ = 0;
  std::size_t rounds_shown_ = 0;
  std::int32_t last_epoch_shown_ = 0;
  double tenths_shown_ = 0;  // The last logged progress of a prediction job, in tenths.
  std::string last_state_;   // The last logged pending, paused or recovering message.
  std::string last_notice_;
  std::string last_wait_;             // Empty unless the job waits for nodes.
  std::optional<TimePoint> started_;  // When the job was first seen fitting; paces the log.
  TimePoint next_epoch_line_{};
};

}  // namespace gradmill::client
