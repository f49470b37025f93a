// The progress display of a job.
#pragma once

#include <chrono>
#include <cstddef>
#include <iosfwd>
#include <string>
#include <utility>
#include <vector>

#include "client/report/report.h"

namespace gradmill::client {

/// Displays a job's progress: a progress bar on a terminal, otherwise log lines. Not thread-safe.
class Progress {
 public:
  /// Creates a progress display on `to`. `columns` is the terminal width, or 0 if `to` is not a
  /// terminal.
  Progress(std::ostream& to, unsigned columns);
  /// Sets each round's relative cost for estimating the remaining time. The default is equal costs.
  void set_round_costs(std::vector<double> costs) { costs_ = std::move(costs); }
  /// Updates the progress display. Call this whenever the job's status changes.
  void show(const FollowedJob& job);
  /// Ends the progress bar's line, if one was drawn, so that other output can follow.
  void finish();

 private:
  void log_lines(const FollowedJob& job);
  void draw(const FollowedJob& job);
  /// Returns log lines for the validated rounds that have not been printed yet.
  [[nodiscard]] std::string new_rounds(const FollowedJob& job);
  /// Returns a log line if a prediction job has completed another 10 % of its rows, otherwise "".
  [[nodiscard]] std::string new_rows(const wire::PredictionStatus& rows);
  /// Formats the progress bar of a training job.
  [[nodiscard]] std::string round_line(const FollowedJob& job) const;
  /// Formats the progress bar of a prediction job.
  [[nodiscard]] std::string row_line(const wire::PredictionStatus& rows) const;
  /// Formats the throughput in rows per second, or returns "" if it cannot be measured yet.
  [[nodiscard]] std::string throughput_text(const wire::PredictionStatus& rows) const;
  [[nodiscard]] double seconds_running() const;
  /// Returns the completed fraction of the job, from 0 to 1.
  [[nodiscard]] double fraction_done(const FollowedJob& job) const;

  std::ostream& to_;
  unsigned columns_;
  std::vector<double> costs_;
  bool drawn_ = false;
  std::size_t rounds_shown_ = 0;
  double tenths_shown_ = 0;  // The last logged progress of a prediction job, in tenths.
  std::string last_state_;   // The last logged pending, paused or recovering message.
  std::string last_notice_;
  std::chrono::steady_clock::time_point started_{};
  double fraction_at_start_ = 0;
};

}  // namespace gradmill::client
