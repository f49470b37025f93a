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
#include "client/report/metric_output.h"
#include "client/request/program_name.h"
#include "wire/status_convert.h"

namespace gradmill::client {
namespace {

// A log shows early that training is advancing, and then at growing intervals.
constexpr std::chrono::seconds kFirstEpochLine{1};
constexpr std::chrono::seconds kLogIntervalMin{10};
constexpr std::chrono::seconds kLogIntervalMax{120};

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

/// Formats the `metric` of an epoch or a validated round as ", auc 0.9500", or returns "".
std::string score_suffix(const auto& step, const std::string& metric) {
  if (!step.__isset.score && metric != "error" && metric != "rmse") {
    return "";
  }
  return ", " + plain_line(named_score_text(
                    {{metric, step.__isset.score ? step.score : step.validation_error}}));
}

const wire::RoundReport* last_validated_round(const FollowedJob& job) {
  const auto found = std::find_if(job.rounds.rbegin(), job.rounds.rend(), [](const auto& round) {
    return round.__isset.validation_error;
  });
  return found == job.rounds.rend() ? nullptr : &*found;
}

/// Describes the model so far or, until there is one, the first running fit.
std::string latest_score_text(const FollowedJob& job) {
  if (const wire::RoundReport* const round = last_validated_round(job)) {
    return score_suffix(*round, job.status.metric_name);
  }
  const wire::FitStatus* const fit = current_fit(job.status);
  return fit == nullptr ? "" : latest_epoch_text(*fit, job.status.metric_name);
}

/// Omits whole fields of a bar's line, first the loss, because a truncated number would be wrong.
std::string fit_bar_line(std::string line, std::size_t width) {
  while (line.size() > width && line.find(", ") != std::string::npos) {
    const std::size_t field = std::min(line.find(", loss "), line.rfind(", "));
    line.erase(field, line.find(", ", field + 1) - field);
  }
  return line;
}

}  // namespace

std::string latest_epoch_text(const wire::FitStatus& fit, const std::string& metric) {
  if (fit.curve.empty()) {
    return "";
  }
  const wire::EpochMetrics& last = fit.curve.back();
  return fmt::format(
      ", epoch {}, loss {:.3g}{}", last.epoch, last.training_loss, score_suffix(last, metric));
}

std::string epoch_scores_text(const wire::EpochMetrics& point, const std::string& metric) {
  return fmt::format("training loss {:.4f}, accuracy {:.4f}; validation loss {:.4f}{}",
                     point.training_loss,
                     1 - point.training_error,
                     point.validation_loss,
                     score_suffix(point, point.__isset.score ? metric : "error"));
}

Progress::Progress(std::ostream& to, unsigned columns, TimeSource now)
    : to_(to), columns_(columns), now_(std::move(now)) {}

void Progress::show(const FollowedJob& job) {
  done_ = is_preparing(job.status) ? 0 : std::max(done_, fraction_done(job));
  if (job.status.state != wire::JobState::RUNNING || is_preparing(job.status)) {
    started_.reset();  // Estimate the remaining time only from the current run.
  } else if (!started_ && (!job.is_single_fit() || done_ > 0)) {  // Its start-up is no guide.
    started_ = now_();
    next_epoch_line_ = *started_ + kFirstEpochLine;
    fraction_at_start_ = done_;
  }
  print_epochs(job);
  print_wait(job.status);
  if (columns_ > 0) {
    draw(job);
    return;
  }
  log_lines(job);
}

void Progress::print_wait(const wire::JobStatus& status) {
  const std::string wait = status.waits_for_nodes ? status.notice : "";
  if (std::exchange(last_wait_, wait) != wait && !wait.empty()) {
    if (std::exchange(drawn_, false)) {
      to_ << program::RedrawnLine{""};
    }
    to_ << plain_line("job " + status.job_id + ": " + wait) << '\n' << std::flush;
  }
}

void Progress::print_epochs(const FollowedJob& job) {
  for (const wire::EpochMetrics& point : detailed_epochs(job)) {
    if (point.epoch > last_epoch_shown_) {
      if (std::exchange(drawn_, false)) {
        to_ << program::RedrawnLine{""};
      }
      to_ << fmt::format(
                 "epoch {}: {}\n", point.epoch, epoch_scores_text(point, job.status.metric_name))
          << std::flush;
      last_epoch_shown_ = point.epoch;
    }
  }
}

double Progress::seconds_running() const { return started_ ? to_seconds(now_() - *started_) : 0; }

std::string Progress::time_left_text() const {
  if (!started_ || done_ <= fraction_at_start_ || done_ >= 1) {
    return "";
  }
  const double seconds = seconds_running() * (1 - done_) / (done_ - fraction_at_start_);
  return fmt::format(", {} left", time_text(std::max(1.0, seconds)));
}

std::string Progress::new_epochs(const FollowedJob& job) {
  if (!job.is_ensemble() || done_ == 0 || !started_ || now_() < next_epoch_line_) {
    return "";
  }
  next_epoch_line_ = now_() + std::clamp<TimePoint::duration>(
                                  (now_() - *started_) / 2, kLogIntervalMin, kLogIntervalMax);
  return fmt::format(
      "progress {:.0f} %{}{}\n", 100 * done_, time_left_text(), latest_score_text(job));
}

std::string Progress::new_rounds(const FollowedJob& job) {
  // Batch the lines into one write: a round can be much faster than a write to a slow terminal.
  std::string update;
  for (; rounds_shown_ < job.rounds.size(); ++rounds_shown_) {
    const wire::RoundReport& round = job.rounds[rounds_shown_];
    if (!round.__isset.validation_error) {
      continue;
    }
    const std::string step = fmt::format("{} {}/{}", job.step(), round.round, job.status.rounds);
    if (logs_every_step_) {
      update += fmt::format("{}: validation error {} ({:.2f} s)\n",
                            step,
                            error_text(round.validation_error),
                            round.seconds);
    } else if (!job.is_ensemble() && round.round >= next_round_line_) {
      next_round_line_ = std::int64_t{round.round} * 3 / 2;
      update += step + score_suffix(round, job.status.metric_name) + '\n';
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
  if (!status.waits_for_nodes && !status.notice.empty() && status.notice != last_notice_) {
    update += plain_line(status.notice) + '\n';
    last_notice_ = status.notice;
  }
  if (!update.empty()) {
    to_ << update << std::flush;
  }
}

std::string Progress::round_line(const FollowedJob& job) const {
  const wire::JobStatus& status = job.status;
  if (job.is_ensemble()) {
    return fmt::format("training {} {:.1f} %{}{}",
                       bar_of(done_),
                       100 * done_,
                       time_left_text(),
                       latest_score_text(job));
  }
  const std::int32_t shards_done = has_ended(status.state) ? status.shards : status.shards_done;
  const wire::RoundReport* const round = last_validated_round(job);
  return fmt::format(
      "round {}/{} {}{}{}{}",
      std::max<std::int64_t>(status.round, std::ssize(job.rounds)),
      status.rounds,
      bar_of(done_),
      status.shards == 0 ? "" : fmt::format(" {}/{} shards", shards_done, status.shards),
      logs_every_step_ && round != nullptr ? fmt::format(", error {:.4f}", round->validation_error)
                                           : latest_score_text(job),
      time_left_text());
}

std::string Progress::row_line(const wire::PredictionStatus& rows) const {
  return "row " + std::to_string(rows.rows_done) + '/' + std::to_string(rows.rows) + ' ' +
         bar_of(share_of(rows)) + throughput_text(rows) +
         (rows.__isset.accuracy ? fmt::format(", accuracy {:.4f}", rows.accuracy) : "");
}

void Progress::draw(const FollowedJob& job) {
  const wire::JobStatus& status = job.status;
  std::string line = state_text(status);
  const std::string notice = status.waits_for_nodes ? "waiting for nodes" : status.notice;
  if (is_preparing(status)) {
    line =
        (line.empty() ? status.stage + " the data" : line) + (notice.empty() ? "" : ", " + notice);
  } else if (line.empty()) {
    line = status.__isset.prediction ? row_line(status.prediction) + time_left_text()
                                     : round_line(job);
    line = fit_bar_line(std::move(line), columns_ - 1);
    if (!notice.empty()) {
      line += ", " + notice;
    }
  }
  to_ << program::RedrawnLine{std::string(cut_to_columns(plain_line(line), columns_ - 1))}
      << std::flush;
  drawn_ = true;
  is_transient_ = !logs_every_step_ && !status.__isset.prediction &&
                  (is_preparing(status) || status.state == wire::JobState::SUCCEEDED);
}

void Progress::finish() {
  if (drawn_) {
    (is_transient_ ? to_ << program::RedrawnLine{} : to_ << '\n') << std::flush;
    drawn_ = false;
  }
}

}  // namespace gradmill::client
