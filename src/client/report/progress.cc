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

/// A coordinator is not trusted to keep a fraction in range.
double displayable(double fraction) { return fraction > 0 ? std::min(fraction, 1.0) : 0; }

std::string bar_of(const wire::JobStatus& status) {
  constexpr unsigned kBar = 16;
  const auto full = static_cast<std::size_t>(displayable(status.progress) * kBar);
  return '[' + std::string(full, '#') + std::string(kBar - full, '.') + ']';
}

std::string counts_text(const wire::JobStatus& status) {
  return status.work_unit.empty()
             ? ""
             : fmt::format(", {}/{} {}", status.work_done, status.work_total, status.work_unit);
}

std::string rate_text(const wire::JobStatus& status) {
  return status.__isset.work_per_second
             ? fmt::format(", {:.0f} {}/s", status.work_per_second, status.work_unit)
             : "";
}

/// Returns how many tenths of its counted work a stage has done. A log has a line for each.
double tenths_done(const wire::JobStatus& status) {
  return std::floor(10 * displayable(static_cast<double>(status.work_done) /
                                     std::max(1.0, static_cast<double>(status.work_total))));
}

std::string row_line(const wire::JobStatus& status) {
  const wire::PredictionStatus& rows = status.prediction;
  return fmt::format("row {}/{} {}{}{}{}",
                     status.work_done,
                     status.work_total,
                     bar_of(status),
                     rate_text(status),
                     rows.__isset.accuracy ? fmt::format(", accuracy {:.4f}", rows.accuracy) : "",
                     time_left_text(status));
}

std::string preparation_line(const wire::JobStatus& status) {
  return status.stage == "embedding" ? fmt::format("embedding {} {}{}{}",
                                                   bar_of(status),
                                                   percent_done_text(status.progress, 1),
                                                   counts_text(status),
                                                   time_left_text(status))
                                     : status.stage + " the data" + counts_text(status);
}

/// Describes a pending, paused or recovering job. Otherwise returns an empty string.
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
      return "";
  }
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
  if (!step.__isset.score && metric == "log_loss") {  // By default, learning curves have the error.
    return score_suffix(step, "error");
  }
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
  while (line.size() > width && line.contains(", ")) {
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

std::string percent_done_text(double fraction, int decimals) {
  const double scale = std::pow(10, decimals);
  return fmt::format(
      "{:.{}f} %", std::floor(100 * scale * displayable(fraction) + 1e-6) / scale, decimals);
}

std::string time_left_text(const wire::JobStatus& status) {
  return status.__isset.seconds_left
             ? fmt::format(", {} left", time_text(std::max(1.0, status.seconds_left)))
             : "";
}

Progress::Progress(std::ostream& to, unsigned columns, TimeSource now)
    : to_(to), columns_(columns), now_(std::move(now)) {}

void Progress::show(const FollowedJob& job) noexcept try {
  if (job.status.state != wire::JobState::RUNNING || is_preparing(job.status)) {
    started_.reset();
  } else if (!started_) {
    started_ = now_();
    next_epoch_line_ = *started_ + kFirstEpochLine;
  }
  print_epochs(job);
  print_wait(job.status);
  if (columns_ > 0) {
    draw(job);
    return;
  }
  log_lines(job);
} catch (const std::exception&) {  // The next status is shown again.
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
      const std::optional<double> seconds = epoch_seconds(job, point);
      std::string line = fmt::format("epoch {}: {}{}\n",
                                     point.epoch,
                                     epoch_scores_text(point, job.status.metric_name),
                                     seconds ? "; " + elapsed_text(*seconds) : "");
      if (columns_ > 0 && line.size() > columns_) {  // A terminal would break it within a number.
        line.replace(line.find("; "), 2, "\n  ");
      }
      to_ << line << std::flush;
      last_epoch_shown_ = point.epoch;
    }
  }
}

std::string Progress::new_epochs(const FollowedJob& job) {
  if (!job.is_ensemble() || job.status.progress == 0 || !started_ || now_() < next_epoch_line_) {
    return "";
  }
  next_epoch_line_ = now_() + std::clamp<TimePoint::duration>(
                                  (now_() - *started_) / 2, kLogIntervalMin, kLogIntervalMax);
  return fmt::format("progress {}{}{}\n",
                     percent_done_text(job.status.progress),
                     time_left_text(job.status),
                     latest_score_text(job));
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

std::string Progress::new_rows(const wire::JobStatus& status) {
  // Batches can take a millisecond, so print only one line per 10 % of the rows.
  if (tenths_done(status) <= tenths_shown_) {
    return "";
  }
  tenths_shown_ = tenths_done(status);
  return fmt::format("row {}/{}{}\n", status.work_done, status.work_total, rate_text(status));
}

void Progress::log_lines(const FollowedJob& job) {
  const wire::JobStatus& status = job.status;
  std::string update = status.__isset.prediction ? new_rows(status) : new_rounds(job);
  update += new_epochs(job);
  std::string line = state_text(status);
  if (line.empty() && status.stage == "embedding") {
    line = fmt::format(
        "computing {} embeddings: {:.0f} %", status.work_total, 10 * tenths_done(status));
  }
  if (line != last_state_) {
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
    return fmt::format("training {} {}{}{}",
                       bar_of(status),
                       percent_done_text(status.progress, 1),
                       time_left_text(status),
                       latest_score_text(job));
  }
  const std::int32_t shards_done = has_ended(status.state) ? status.shards : status.shards_done;
  const wire::RoundReport* const round = last_validated_round(job);
  return fmt::format(
      "round {}/{} {}{}{}{}",
      std::max<std::int64_t>(status.round, std::ssize(job.rounds)),
      status.rounds,
      bar_of(status),
      status.shards == 0 ? "" : fmt::format(" {}/{} shards", shards_done, status.shards),
      logs_every_step_ && round != nullptr ? fmt::format(", error {:.4f}", round->validation_error)
                                           : latest_score_text(job),
      time_left_text(status));
}

void Progress::draw(const FollowedJob& job) {
  const wire::JobStatus& status = job.status;
  std::string line = state_text(status);
  const std::string notice = status.waits_for_nodes ? "waiting for nodes" : status.notice;
  if (line.empty()) {
    line = is_preparing(status)        ? preparation_line(status)
           : status.__isset.prediction ? row_line(status)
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
