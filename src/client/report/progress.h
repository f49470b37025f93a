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

/// Formats a fit's latest metrics as ", epoch 3, loss 0.21, error 0.05", or "" if it has none yet.
[[nodiscard]] std::string latest_epoch_text(const wire::FitStatus& fit);

/// Formats the loss and accuracy of an image network on its training and validation images.
[[nodiscard]] std::string epoch_scores_text(const wire::EpochMetrics& point);

/// Displays a job's progress: a progress bar on a terminal, otherwise log lines. Not thread-safe.
class Progress {
 public:
  /// Creates a progress display on `to`. `columns` is the terminal width, or 0 if `to` is not a
  /// terminal.
  Progress(std::ostream& to, unsigned columns, TimeSource now = TimePoint::clock::now);
  /// Updates the progress display. Call this whenever the job's status changes.
  void show(const FollowedJob& job);
  /// Ends the progress bar's line, if one was drawn, so that other output can follow.
  void finish();

 private:
  /// Prints a permanent line for each new epoch of an image network.
  void print_epochs(const FollowedJob& job);
  void log_lines(const FollowedJob& job);
  void draw(const FollowedJob& job);
  /// Returns log lines for the validated rounds that have not been printed yet.
  [[nodiscard]] std::string new_rounds(const FollowedJob& job);
  /// Returns a log line if a prediction job has completed another 10 % of its rows, otherwise "".
  [[nodiscard]] std::string new_rows(const wire::PredictionStatus& rows);
  /// Returns a log line about the fit in progress if one is due, otherwise "".
  [[nodiscard]] std::string new_epochs(const FollowedJob& job);
  /// Formats the progress bar of a training job.
  [[nodiscard]] std::string round_line(const FollowedJob& job) const;
  /// Formats the progress bar of a prediction job.
  [[nodiscard]] std::string row_line(const wire::PredictionStatus& rows) const;
  /// Formats the throughput in rows per second, or returns "" if it cannot be measured yet.
  [[nodiscard]] std::string throughput_text(const wire::PredictionStatus& rows) const;
  [[nodiscard]] double seconds_running() const;
  /// Formats the estimated remaining time, or returns "" if there is no estimate.
  [[nodiscard]] std::string time_left_text(const FollowedJob& job) const;

  std::ostream& to_;
  unsigned columns_;
  TimeSource now_;
  bool drawn_ = false;
  std::size_t rounds_shown_ = 0;
  std::int32_t last_epoch_shown_ = 0;
  double tenths_shown_ = 0;  // The last logged progress of a prediction job, in tenths.
  std::string last_state_;   // The last logged pending, paused or recovering message.
  std::string last_notice_;
  std::optional<TimePoint> started_;  // When the job was first seen running.
  TimePoint next_epoch_line_{};
  double fraction_at_start_ = 0;
};

}  // namespace gradmill::client
