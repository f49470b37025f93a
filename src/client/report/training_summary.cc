#include "client/report/training_summary.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "client/report/candidate_table.h"
#include "client/report/formatting.h"
#include "client/report/metric_output.h"
#include "protocol/model_name.h"
#include "protocol/promotion.h"
#include "wire/diagnostic_convert.h"

namespace gradmill::client {
namespace {

/// The positional client keeps its lines, and a job of an earlier release has no leaderboard.
bool has_summary(const FollowedJob& job) {
  return job.status.__isset.leaderboard && !job.is_positional;
}

/// Formats as many metrics as fit on one line, other than the `chosen` one.
std::string other_scores_text(const Metrics& metrics, const std::string& chosen) {
  std::vector<std::string> parts;
  for (const char* const name : {"accuracy",
                                 "balanced_accuracy",
                                 "subset_accuracy",
                                 "hamming_loss",
                                 "log_loss",
                                 "auc",
                                 "f1",
                                 "rmse",
                                 "mae",
                                 "r2",
                                 "rmsle",
                                 "mape",
                                 kThresholdKey}) {
    if (name != chosen && metrics.contains(name)) {
      parts.push_back(named_score_text({{name, metrics.at(name)}}));
    }
  }
  return fmt::format("{}{}",
                     fmt::join(parts, ", "),
                     metrics.contains("class_offsets") ? ", with tuned class offsets" : "");
}

/// Formats the scores on the validation rows whose features occur only once, if there are any.
std::string unrepeated_scores_text(const Metrics& metrics) {
  constexpr std::string_view kPrefix = "unrepeated_";
  std::vector<std::string> parts;
  for (const auto& [name, value] : metrics) {
    if (name.starts_with(kPrefix) && name != "unrepeated_rows") {
      parts.push_back(named_score_text({{name.substr(kPrefix.size()), value}}));
    }
  }
  return parts.empty() ? ""
                       : fmt::format("on {:.0f} rows that do not repeat: {}",
                                     metrics.at("unrepeated_rows"),
                                     fmt::join(parts, ", "));
}

}  // namespace

void write_scores(const FollowedJob& job, const Console& console) {
  constexpr std::size_t kCandidatesShown = 8;
  const Metrics& metrics = job.status.metrics;
  if (has_summary(job)) {
    const wire::Leaderboard& board = job.status.leaderboard;
    write_leaderboard(console.err << '\n', board, kCandidatesShown);
    console.err << '\n';
    console.print_line(verdict_text(board));
    console.print_line(other_scores_text(metrics, board.metric));
    if (board.__isset.loss_increase) {
      console.print_line(latency_text(board));
    }
  } else if (!metrics.empty()) {
    console.print_line(metrics_text(metrics));
  }
  if (const std::string line = unrepeated_scores_text(metrics);
      !line.empty() && !job.is_positional) {
    console.print_line(line);
  }
  if (const std::string comparison = fine_tuning_text(metrics); !comparison.empty()) {
    console.print_line(comparison);
  }
}

void write_destinations(const FollowedJob& job, const Console& console) {
  std::vector<std::string> places;
  if (!job.status.registered.empty()) {
    places.push_back("registered as " + job.status.registered);
  }
  if (!job.output.empty()) {
    places.push_back("model saved to " + job.output);
  }
  if (has_summary(job)) {
    console.print_line("trained in ",
                       elapsed_text(job.status.seconds),
                       job.location.empty() ? "" : " ",
                       job.location,
                       job.status.__isset.seconds_per_epoch
                           ? ", " + elapsed_text(job.status.seconds_per_epoch) + " per epoch"
                           : "");
    if (places.size() > 1) {
      places = {places.front() + "; " + places.back()};
    }
  } else {
    write_nodes(console.err, job);
  }
  for (const std::string& line : places) {
    console.print_line(line);
  }
}

void write_advice(const FollowedJob& job, const Console& console) {
  const wire::JobStatus& status = job.status;
  if (has_summary(job) && job.table && !job.table->warnings.empty()) {
    // They were printed before training, when it was still cheap to act on them.
    const std::size_t count = job.table->warnings.size();
    console.print_line("check the ",
                       count == 1 ? "warning" : fmt::format("{} warnings", count),
                       " about the data above");
  }
  if (status.__isset.quality_warning) {
    const Diagnostic warning = wire::from_wire(status.quality_warning);
    const bool is_blocking = !allows_automatic_promotion(warning);
    console.print_line("warning: ",
                       warning.text(),
                       is_blocking && !status.registered.empty()
                           ? " (not promoted to champion automatically)"
                           : "");
    if (is_blocking) {
      return;  // The warning says what to do next.
    }
  }
  const std::string name = status.registered.substr(0, status.registered.rfind('@'));
  const std::string& model = status.registered.empty() ? job.output : status.registered;
  if (status.champion > 0 && status.registered != version_reference(name, status.champion)) {
    console.print_line(name,
                       " still refers to version ",
                       status.champion,
                       "; to switch: ",
                       program_name(),
                       " model promote ",
                       as_argument(model));
  } else if (has_summary(job) && !model.empty() && !model.ends_with(".onnx")) {
    console.print_line("next: ", program_name(), " predict ", as_argument(model), " NEW_DATA");
  }
}

}  // namespace gradmill::client
