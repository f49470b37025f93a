#include "client/report/progress.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <ostream>
#include <utility>

#include <fmt/core.h>

#include "base/plain_text.h"
#include "base/program/plain_output.h"
#include "client/report/formatting.h"
#include "client/request/program_name.h"
#include "wire/status_convert.h"

namespace gradmill::client {
namespace {

// A log shows early that a long fit is advancing, and then only occasionally.
constexpr std::chrono::seconds kFirstEpochLine{1};
constexpr std::chrono::seconds kEpochLineInterval{10};

double share_of(std::int64_t done, std::int64_t all) {
  return std::clamp(
      static_cast<double>(done) / static_cast<double>(std::max<std::int64_t>(1, all)), 0.0, 1.0);
}

double share_of(const wire::PredictionStatus& rows) { return share_of(rows.rows_done, rows.rows); }

std::string bar_of(double share) {
  constexpr unsigned kBar = 16;
  const auto full = static_cast<std::size_t>(share * kBar);
  return '[' + std::string(full, '#') + std::string(kBar - full, '.') + ']';
}

/// Describes a pending, paused, recovering or embedding job. Otherwise returns an empty string.
std::string state_text(const wire::JobStatus& status) {
  const std::string job = "job " + status.job_id + ": ";
  switch (status.state) {
    case wire::JobState::PENDING:
      return job + "pending, " + std::to_string(status.ahead) + " ahead";
    case wire::JobState::PAUSED:
      return job + "paused; resume it with: " + program_name() + " job resume " + status.job_id;
    case wire::JobState::RECOVERING:
      return job + "recovering after a coordinator restart";
    default:
      return status.stage == "embedding"
                 ? fmt::format("computing {} embeddings: {:.0f} %",
                               status.items,
                               10 * std::floor(10 * share_of(status.items_done, status.items)))
                 : "";
  }
}

/// Returns the completed fraction of a job, from 0 to 1.
double fraction_done(const FollowedJob& job) {
  const wire::JobStatus& status = job.status;
  if (status.__isset.prediction) {
    return share_of(status.prediction);
  }
  if (job.is_ensemble()) {
    return status.progress > 0 ? std::min(status.progress, 1.0) : 0;
  }
  const auto finished = static_cast<double>(job.rounds.size());
  const double in_round = status.round > finished ? share_of(status.shards_done, status.shards) : 0;
  return std::min(1.0, (finished + in_round) / std::max(1, status.rounds));
}

/// Returns the first unfinished fit that has made progress, or null.
const wire::FitStatus* current_fit(const wire::JobStatus& status) {
  const auto found = std::find_if(status.fits.begin(), status.fits.end(), [](const auto& fit) {
    return fit.fraction > 0 && fit.fraction < 1;
  });
  return found == status.fits.end() ? nullptr : &*found;
}

}  // namespace

std::string latest_epoch_text(const wire::FitStatus& fit) {
  if (fit.curve.empty()) {
    return "";
  }
  const wire::EpochMetrics& last = fit.curve.back();
  return fmt::format(", epoch {}, loss {:.3g}, error {:.3g}",
                     last.epoch,
                     last.training_loss,
                     last.validation_error);
}

std::string epoch_scores_text(const wire::EpochMetrics& point) {
  return fmt::format(
      "training loss {:.4f}, accuracy {:.4f}; validation loss {:.4f}, accuracy {:.4f}",
      point.training_loss,
      1 - point.training_error,
      point.validation_loss,
      1 - point.validation_error);
}

Progress::Progress(std::ostream& to, unsigned columns, TimeSource now)
    : to_(to), columns_(columns), now_(std::move(now)) {}

void Progress::show(const FollowedJob& job) {
  if (job.status.state != wire::JobState::RUNNING || is_preparing(job.status)) {
    started_.reset();  // Estimate the remaining time only from the current run.
  } else if (!started_ && (!job.is_cnn() || fraction_done(job) > 0)) {  // PyTorch starts slowly.
    started_ = now_();
    next_epoch_line_ = *started_ + kFirstEpochLine;
    fraction_at_start_ = fraction_done(job);
  }
  if (job.is_cnn()) {
    print_epochs(job);
  }
  if (columns_ > 0) {
    draw(job);
    return;
  }
  log_lines(job);
}

void Progress::print_epochs(const FollowedJob& job) {
  for (const wire::EpochMetrics& point : single_curve(job)) {
    if (point.epoch > last_epoch_shown_) {
      if (std::exchange(drawn_, false)) {
        to_ << program::RedrawnLine{""};
      }
      to_ << fmt::format("epoch {}: {}\n", point.epoch, epoch_scores_text(point)) << std::flush;
      last_epoch_shown_ = point.epoch;
    }
  }
}

double Progress::seconds_running() const { return started_ ? to_seconds(now_() - *started_) : 0; }

std::string Progress::time_left_text(const FollowedJob& job) const {
  const double done = fraction_done(job);
  if (!started_ || done <= fraction_at_start_) {
    return "";
  }
  const double seconds = seconds_running() * (1 - done) / (done - fraction_at_start_);
  return fmt::format(", {} left", time_text(std::max(1.0, seconds)));
}

std::string Progress::new_epochs(const FollowedJob& job) {
  const wire::FitStatus* const fit = current_fit(job.status);
  if (fit == nullptr || !started_ || now_() < next_epoch_line_) {
    return "";
  }
  next_epoch_line_ = now_() + kEpochLineInterval;
  if (job.is_cnn()) {
    return fmt::format("progress {:.0f} %{}\n", 100 * fraction_done(job), time_left_text(job));
  }
  return fmt::format("progress {:.0f} %{} ({} {}{})\n",
                     100 * fraction_done(job),
                     time_left_text(job),
                     job.step(),
                     fit->fit,
                     latest_epoch_text(*fit));
}

std::string Progress::new_rounds(const FollowedJob& job) {
  // Batch the lines into one write: a round can be much faster than a write to a slow terminal.
  std::string update;
  for (; rounds_shown_ < job.rounds.size(); ++rounds_shown_) {
    const wire::RoundReport& round = job.rounds[rounds_shown_];
    if (round.__isset.validation_error && !job.is_cnn()) {
      update += fmt::format("{} {}/{}: validation error {} ({:.2f} s)\n",
                            job.step(),
                            round.round,
                            job.status.rounds,
                            error_text(round.validation_error),
                            round.seconds);
    }
  }
  return update;
}

std::string Progress::new_rows(const wire::PredictionStatus& rows) {
  // Batches can take a millisecond, so print only one line per 10 % of the rows.
  const double tenths = std::floor(10 * share_of(rows));
  if (tenths <= tenths_shown_) {
    return "";
  }
  tenths_shown_ = tenths;
  return "row " + std::to_string(rows.rows_done) + '/' + std::to_string(rows.rows) +
         throughput_text(rows) + '\n';
}

std::string Progress::throughput_text(const wire::PredictionStatus& rows) const {
  const double done =
      static_cast<double>(rows.rows_done) - fraction_at_start_ * static_cast<double>(rows.rows);
  const double passed = seconds_running();
  return done >= 1 && passed > 0 ? fmt::format(", {:.0f} rows/s", done / passed) : "";
}

void Progress::log_lines(const FollowedJob& job) {
  const wire::JobStatus& status = job.status;
  std::string update = status.__isset.prediction ? new_rows(status.prediction) : new_rounds(job);
  update += new_epochs(job);
  if (std::string line = state_text(status); line != last_state_) {
    update += line.empty() ? "" : line + '\n';
    last_state_ = std::move(line);
  }
  if (!status.notice.empty() && status.notice != last_notice_) {
    update += plain_line(status.notice) + '\n';
    last_notice_ = status.notice;
  }
  if (!update.empty()) {
    to_ << update << std::flush;
  }
}

std::string Progress::round_line(const FollowedJob& job) const {
  const wire::JobStatus& status = job.status;
  if (job.is_cnn()) {
    const double done = fraction_done(job);
    return fmt::format(
        "training {} {:.1f} %{}", bar_of(done), 100 * done, done < 1 ? time_left_text(job) : "");
  }
  if (const wire::FitStatus* const fit = current_fit(status)) {
    return fmt::format("{} {}/{} {}{}{}",
                       job.step(),
                       fit->fit,
                       status.rounds,
                       bar_of(fraction_done(job)),
                       time_left_text(job),
                       latest_epoch_text(*fit));
  }
  const auto finished = static_cast<std::int64_t>(job.rounds.size());
  const std::int32_t shards_done = has_ended(status.state) ? status.shards : status.shards_done;
  std::string line = std::string(job.step()) + ' ' +
                     std::to_string(std::max<std::int64_t>(status.round, finished)) + '/' +
                     std::to_string(status.rounds) + ' ' + bar_of(fraction_done(job)) +
                     (job.is_ensemble() || status.shards == 0
                          ? ""
                          : fmt::format(" {}/{} shards", shards_done, status.shards));
  const auto validated =
      std::find_if(job.rounds.rbegin(), job.rounds.rend(), [](const auto& round) {
        return round.__isset.validation_error;
      });
  if (validated != job.rounds.rend()) {
    line += fmt::format(", error {:.4f}", validated->validation_error);
  }
  return line + time_left_text(job);
}

std::string Progress::row_line(const wire::PredictionStatus& rows) const {
  return "row " + std::to_string(rows.rows_done) + '/' + std::to_string(rows.rows) + ' ' +
         bar_of(share_of(rows)) + throughput_text(rows) +
         (rows.__isset.accuracy ? fmt::format(", accuracy {:.4f}", rows.accuracy) : "");
}

void Progress::draw(const FollowedJob& job) {
  const wire::JobStatus& status = job.status;
  std::string line = state_text(status);
  if (is_preparing(status)) {
    line = (line.empty() ? status.stage + " the data" : line) +
           (status.notice.empty() ? "" : ", " + status.notice);
  } else if (line.empty()) {
    line = status.__isset.prediction ? row_line(status.prediction) + time_left_text(job)
                                     : round_line(job);
    if (!status.notice.empty()) {
      line += ", " + status.notice;
    }
  }
  to_ << program::RedrawnLine{std::string(cut_to_columns(plain_line(line), columns_ - 1))}
      << std::flush;
  drawn_ = true;
}

void Progress::finish() {
  if (drawn_) {
    to_ << '\n' << std::flush;
    drawn_ = false;
  }
}

}  // namespace gradmill::client
