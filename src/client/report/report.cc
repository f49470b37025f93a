#include "client/report/report.h"

#include <algorithm>
#include <map>
#include <ostream>

#include <fmt/core.h>
#include <nlohmann/json.hpp>
#include <wire/client_types.h>

#include "base/plain_text.h"
#include "client/report/formatting.h"
#include "client/report/json_output.h"
#include "client/report/prediction_report.h"
#include "client/report/schema_table.h"
#include "ml/metrics/losses.h"
#include "table/cell_text.h"
#include "wire/json.h"

namespace gradmill::client {

using nlohmann::ordered_json;

const wire::RoundReport* result_round(const FollowedJob& job) {
  const std::int32_t best = job.status.best_round;
  const auto found = std::find_if(
      job.rounds.begin(), job.rounds.end(), [&](const auto& round) { return round.round == best; });
  if (found != job.rounds.end()) {
    return &*found;
  }
  return job.rounds.empty() ? nullptr : &job.rounds.back();
}

ordered_json error_to_json(const wire::RoundReport& round) {
  return round.__isset.validation_error ? ordered_json(round.validation_error) : ordered_json();
}

namespace {

void add_round(ordered_json& to, const wire::RoundReport& round) {
  wire::RoundShown shown;
  shown.round = round.round;
  shown.validation_error = round.validation_error;
  shown.__isset.validation_error = round.__isset.validation_error;
  shown.seconds = round.seconds;
  to["rounds"].push_back(wire::to_json(shown));
}

/// Adds the final validation error and the per-round or per-member results.
void add_rounds(ordered_json& to, const FollowedJob& job) {
  const wire::RoundReport* const result = result_round(job);
  to["validation_error"] = result == nullptr ? ordered_json() : error_to_json(*result);
  if (!job.status.__isset.best_round) {
    to.erase("best_round");
  }
  to["rounds"] = ordered_json::array();
  for (const wire::RoundReport& round : job.rounds) {
    if (!job.is_ensemble()) {
      add_round(to, round);
    } else {
      wire::MemberShown member;
      member.member = static_cast<std::int32_t>(to["members"].size() + 1);
      member.validation_error = round.validation_error;
      member.seconds = round.seconds;
      to["members"].push_back(wire::to_json(member));
    }
  }
}

ordered_json mean_curve_to_json(const FollowedJob& job) {
  struct Sums {
    int members = 0;
    double loss = 0;
    double error = 0;
    ml::WeightedMean score;
  };
  std::map<std::int32_t, Sums> by_epoch;
  for (const wire::RoundReport& round : job.rounds) {
    if (!round.__isset.validation_error || round.tasks.empty()) {
      continue;
    }
    for (const wire::EpochMetrics& point : round.tasks.front().curve) {
      Sums& sums = by_epoch[point.epoch];
      ++sums.members;
      sums.loss += point.training_loss;
      sums.error += point.validation_error;
      if (point.__isset.score) {
        sums.score.add(point.score);
      }
    }
  }
  const bool is_regression = job.table && job.table->task == table::Task::kRegression;
  ordered_json epochs = ordered_json::array();
  for (const auto& [epoch, sums] : by_epoch) {
    const double error = sums.error / sums.members;
    epochs.push_back({{"epoch", epoch},
                      {"loss", sums.loss / sums.members},
                      {is_regression ? "rmse" : "accuracy", is_regression ? error : 1 - error},
                      {"members", sums.members}});
    if (sums.score.total_weight > 0) {
      epochs.back()[job.status.metric_name] = sums.score.value();
    }
  }
  return epochs;
}

/// Returns the suffix that says how the final validation error was measured.
std::string error_qualifier(const FollowedJob& job) {
  if (job.status.metrics.contains("rmse")) {
    return job.validation.empty() ? " (RMSE)" : " (" + job.validation + " RMSE)";
  }
  return job.validation.empty() ? "" : " (" + job.validation + ')';
}

void write_text_result(std::ostream& to, const FollowedJob& job) {
  if (job.status.__isset.prediction) {
    if (job.status.state == wire::JobState::SUCCEEDED) {
      to << prediction_summary(job.status) << '\n' << std::flush;
    }
    return;
  }
  const wire::RoundReport* const round = result_round(job);
  if (job.status.state != wire::JobState::SUCCEEDED || round == nullptr ||
      !round->__isset.validation_error) {
    return;
  }
  if (job.status.__isset.best_round) {
    to << "best round: " << job.status.best_round << '\n';
  }
  to << "final validation error: " << error_text(round->validation_error) << error_qualifier(job)
     << '\n';
  to << std::flush;
}

}  // namespace

std::span<const wire::EpochMetrics> detailed_epochs(const FollowedJob& job) {
  std::span<const wire::EpochMetrics> curve;
  if (!job.rounds.empty() && !job.rounds.front().tasks.empty()) {
    curve = job.rounds.front().tasks.front().curve;
  } else if (!job.status.fits.empty()) {
    curve = job.status.fits.front().curve;
  }
  return curve.empty() || curve.front().__isset.validation_loss ? curve : curve.first(0);
}

std::optional<double> epoch_seconds(const FollowedJob& job, const wire::EpochMetrics& point) {
  const bool has_finished = !job.rounds.empty() && !job.rounds.front().tasks.empty();
  const std::vector<double>& times = (has_finished ? job.rounds.front().tasks.front().training_log
                                                   : job.status.fits.at(0).training_log)
                                         .epoch_seconds;
  const auto index = static_cast<std::size_t>(point.epoch) - 1;
  return index < times.size() && times[index] > 0 ? std::optional(times[index]) : std::nullopt;
}

ordered_json epochs_to_json(const FollowedJob& job) {
  if (detailed_epochs(job).empty()) {
    return mean_curve_to_json(job);
  }
  ordered_json epochs = ordered_json::array();
  for (const wire::EpochMetrics& point : detailed_epochs(job)) {
    epochs.push_back({{"epoch", point.epoch},
                      {"loss", point.training_loss},
                      {"training_accuracy", 1 - point.training_error},
                      {"validation_loss", point.validation_loss},
                      {"accuracy", 1 - point.validation_error}});
    if (point.__isset.score) {
      epochs.back()[job.status.metric_name] = point.score;
    }
    if (const std::optional<double> seconds = epoch_seconds(job, point)) {
      epochs.back()["seconds"] = *seconds;
    }
  }
  return epochs;
}

void write_result(std::ostream& to, const FollowedJob& job, Format format) {
  if (format == Format::kText) {
    write_text_result(to, job);
    return;
  }
  ordered_json result = job_to_json(wire::to_json(job.status));
  if (!job.status.__isset.prediction) {
    add_rounds(result, job);
  }
  if (job.reports_epochs || !detailed_epochs(job).empty()) {
    result["epochs"] = epochs_to_json(job);
  }
  if (!job.output.empty()) {
    result["model"] = job.output;
  }
  if (job.table) {
    result["table"] = schema_to_json(*job.table);
  }
  write_json(to, result);
}

void write_nodes(std::ostream& to, const FollowedJob& job) {
  for (const wire::NodeReport& node : job.status.nodes) {
    to << "node " << plain_line(node.node) << ": " << node.tasks << " tasks, " << node.refused
       << " refused, " << node.failed << " failed\n";
  }
  to << std::flush;
}

std::string timing_csv(const std::vector<wire::RoundReport>& rounds) {
  // A round's transfer, compute and wait are the sums over its tasks.
  std::string csv =
      "row,round,shard,node,seconds,transfer,compute,wait,aggregate,validate,epochs,loss,"
      "attempts\n";
  for (const wire::RoundReport& round : rounds) {
    wire::TaskReport sum;
    for (const wire::TaskReport& task : round.tasks) {
      sum.transfer += task.transfer;
      sum.compute += task.compute;
      sum.wait += task.wait;
    }
    csv += fmt::format("round,{},,,{:.6f},{:.6f},{:.6f},{:.6f},{:.6f},{:.6f},,,\n",
                       round.round,
                       round.seconds,
                       sum.transfer,
                       sum.compute,
                       sum.wait,
                       round.aggregate,
                       round.validate);
    for (const wire::TaskReport& task : round.tasks) {
      csv += fmt::format("task,{},{},", round.round, task.shard) +
             table::csv_field(plain_value(task.node)) +
             fmt::format(",{:.6f},{:.6f},{:.6f},{:.6f},,,{},{:.6f},{}\n",
                         task.wait + task.transfer + task.compute,
                         task.transfer,
                         task.compute,
                         task.wait,
                         task.epochs,
                         task.loss,
                         task.attempts);
    }
  }
  return csv;
}

}  // namespace gradmill::client
