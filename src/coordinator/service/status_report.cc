#include "coordinator/service/status_report.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <optional>
#include <span>
#include <utility>

#include "base/diagnostic.h"
#include "ml/metrics/metric.h"
#include "wire/diagnostic_convert.h"
#include "wire/job_convert.h"
#include "wire/leaderboard_convert.h"
#include "wire/scheduling_convert.h"
#include "wire/status_convert.h"
#include "wire/task_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::coordinator {
namespace {

constexpr std::size_t kTasksMax = 20'000;
constexpr std::size_t kRoundsMaxPerResponse = 10'000;

wire::PredictionStatus report_prediction(const PredictionPlan& plan, const job::Summary& summary) {
  const auto done = static_cast<std::int64_t>(summary.rows_done);
  const auto misclassified = static_cast<std::int64_t>(summary.misclassified);
  wire::PredictionStatus report;
  report.rows = static_cast<std::int64_t>(summary.rows);
  report.rows_done = done;
  if (plan.labelled) {
    report.__set_misclassified(misclassified);
  }
  const auto labelled = done - static_cast<std::int64_t>(summary.unlabelled);
  if (plan.labelled && labelled > 0) {
    report.__set_accuracy(static_cast<double>(labelled - misclassified) /
                          static_cast<double>(labelled));
  }
  report.batch_size = static_cast<std::int32_t>(summary.batch_rows);
  report.model = plan.model.model;
  report.version = static_cast<std::int32_t>(plan.model.version);
  return report;
}

/// Fills the fields that JobStatus and JobSummary have in common.
template <class Report>
Report report_job(const Job& job) {
  const job::Summary& summary = job.durable.summary;
  Report report;
  report.job_id = job.id;
  report.run = wire::to_wire(job.options.run);
  if (report.run.name.empty()) {  // Release 0.3 had no names.
    report.run.name = job.id;
  }
  if (job.definition.specification->is_training()) {
    report.training_rows = static_cast<std::int64_t>(job.definition.rows());
  }
  report.kind = summary.kind;
  wire::set_progress(report, job.progress());
  report.items = static_cast<std::int64_t>(summary.items);
  report.items_done = static_cast<std::int64_t>(summary.items_done);
  report.state = wire::to_wire(job.state);
  report.round = static_cast<std::int32_t>(summary.round);
  report.rounds = static_cast<std::int32_t>(summary.rounds);
  if (const PredictionPlan* const plan = job.definition.specification->prediction()) {
    report.__set_prediction(report_prediction(*plan, summary));
  }
  report.shards = static_cast<std::int32_t>(job.definition.shard_rows.size());
  report.submitted = job.submitted_ms;
  report.created_by = job.options.created_by;
  report.ended = job.ended_ms;
  if (job.ended_ms != 0) {
    report.__set_seconds(
        static_cast<double>(std::max<std::int64_t>(job.ended_ms - job.submitted_ms, 0)) / 1000);
  }
  report.reason = job.end.reason;
  report.message = job.end.public_message();
  return report;
}

wire::NodeReport report_tally(const std::pair<std::string, NodeTally>& node) {
  wire::NodeReport report;
  report.node = node.first;
  report.tasks = static_cast<std::int64_t>(node.second.tasks);
  report.refused = static_cast<std::int64_t>(node.second.refused);
  report.failed = static_cast<std::int64_t>(node.second.failed);
  return report;
}

std::vector<wire::EpochMetrics> report_curve(std::span<const ml::EpochMetrics> curve) {
  std::vector<wire::EpochMetrics> points;
  points.reserve(curve.size());
  for (const ml::EpochMetrics& point : curve) {
    points.push_back(wire::to_wire(point));
  }
  return points;
}

wire::FitStatus report_fit(const FitActivity& fit, bool with_curve) {
  const std::span<const ml::EpochMetrics> curve(fit.progress.curve);
  wire::FitStatus report;
  report.fit = static_cast<std::int32_t>(fit.fit) + 1;
  report.node = fit.node;
  report.fraction = fit.progress.fraction;
  report.curve = report_curve(with_curve || curve.empty() ? curve : curve.last(1));
  if (with_curve) {
    wire::set_training_log(report, fit.progress.log);
  }
  return report;
}

wire::TaskReport report_task_of_round(const TaskReport& task) {
  wire::TaskReport report;
  report.shard = static_cast<std::int32_t>(task.shard) + 1;
  report.node = task.node;
  report.transfer = task.transfer;
  report.compute = task.compute;
  report.wait = task.wait;
  report.epochs = static_cast<std::int32_t>(task.epochs);
  report.loss = task.loss;
  report.attempts = static_cast<std::int32_t>(task.attempts);
  report.curve = report_curve(task.curve);
  wire::set_training_log(report, task.log);
  if (task.candidate) {
    report.__set_candidate(static_cast<std::int32_t>(*task.candidate) + 1);
    report.__set_fold(static_cast<std::int32_t>(task.fold) + 1);
  }
  return report;
}

wire::RoundReport report_round(const RoundReport& round) {
  wire::RoundReport report;
  report.round = static_cast<std::int32_t>(round.round);
  if (round.validation_error) {
    report.__set_validation_error(*round.validation_error);
  }
  if (round.score) {
    report.__set_score(*round.score);
  }
  report.seconds = round.seconds;
  report.aggregate = round.aggregate;
  report.validate = round.validate;
  std::transform(round.tasks.begin(),
                 round.tasks.end(),
                 std::back_inserter(report.tasks),
                 report_task_of_round);
  return report;
}

}  // namespace

std::optional<BlobRef> result_weights(const Job& job) {
  const auto found = job.durable.outputs.find(job::kWeightsOutput);
  const JobSpecification& specification = *job.definition.specification;
  if (specification.rounds() == nullptr || found == job.durable.outputs.end()) {
    return std::nullopt;
  }
  return found->second;
}

std::uint32_t reports_due(const Job& job, const JobQuery& query) {
  const std::size_t per_round = query.with_tasks ? job.definition.shard_rows.size() : 0;
  const std::size_t limit = per_round == 0
                                ? kRoundsMaxPerResponse
                                : std::min(kRoundsMaxPerResponse, kTasksMax / per_round + 1);
  const std::uint32_t all = job.durable.summary.round;
  return std::min(static_cast<std::uint32_t>(limit), all - std::min(all, query.rounds_known));
}

wire::JobStatus report_status(const Job& job,
                              const JobActivity& activity,
                              const NodeTallies& tallies,
                              bool with_curves,
                              wire::ResponseBudget& budget) {
  auto report = report_job<wire::JobStatus>(job);
  report.revision = static_cast<std::int64_t>(job.revision);
  report.job_digest = wire::to_wire(job.digest);
  report.pending_command = pending_command(job);
  report.ahead = static_cast<std::int32_t>(activity.ahead);
  report.waits_for_nodes = activity.waits_for_nodes;
  report.resumable = job.end.resumable;
  if (activity.progress) {
    report.round = static_cast<std::int32_t>(activity.progress->round);
    report.shards_done = static_cast<std::int32_t>(activity.progress->tasks_done);
  } else if (job.state == JobState::kRunning || job.state == JobState::kRecovering) {
    report.shards_done = report.shards;  // Only the job's last records remain to be saved.
  }
  if (const std::uint32_t best = job.durable.summary.best_round; best > 0) {
    report.__set_best_round(static_cast<std::int32_t>(best));
  }
  const job::Summary& summary = job.durable.summary;
  if (const std::optional<BlobRef> weights = result_weights(job)) {
    report.__set_parameters_sha256(wire::to_wire(weights->digest));
    report.parameters_bytes = static_cast<std::int64_t>(weights->bytes);
  } else if (summary.parameters) {
    report.__set_parameters_sha256(wire::to_wire(*summary.parameters));
  }
  if (summary.seconds_per_epoch) {
    report.__set_seconds_per_epoch(*summary.seconds_per_epoch);
  }
  report.metric_name = metric_name(*job.definition.specification);
  report.metrics = summary.metrics;
  if (const Leaderboard board = decode_leaderboard(summary.leaderboard); summary.parameters) {
    wire::set_leaderboard(report, board);
  } else if (!board.candidates.empty()) {
    report.__set_provisional_leaderboard(wire::to_wire(board));
  }
  wire::set_quality_warning(report, summary.quality_warning);
  report.warnings = wire::decode_to_wire(summary.warnings);
  if (job.state == JobState::kFailed) {
    report.message = decode_diagnostic(job.end.message).text();
    report.__set_cause(wire::to_wire(job_error(job.end.reason, job.end.message).diagnostic()));
  }
  const std::vector<std::pair<std::string, NodeTally>> nodes(tallies.begin(), tallies.end());
  static_cast<void>(wire::fill(report.nodes, budget, nodes, 0, report_tally));
  static_cast<void>(wire::fill(report.fits, budget, activity.fits, 0, [&](const FitActivity& fit) {
    return report_fit(fit, with_curves);
  }));
  return report;
}

void add_rounds(wire::JobStatus& to,
                const std::vector<RoundReport>& rounds,
                wire::ResponseBudget& budget) {
  if (wire::fill(to.finished, budget, rounds, 0, report_round) || !to.finished.empty()) {
    return;
  }
  // The round has more tasks than fit in any response, so truncate them.
  wire::RoundReport& report = to.finished.emplace_back(report_round(rounds.front()));
  const std::vector<wire::TaskReport> tasks = std::exchange(report.tasks, {});
  if (budget.take(report)) {
    static_cast<void>(wire::fill(report.tasks, budget, tasks, 0));
  }
}

wire::JobSummary summarize(const Job& job, SchedulingMode scheduling) {
  auto summary = report_job<wire::JobSummary>(job);
  summary.priority = job.options.priority.level;
  summary.weight = static_cast<std::int32_t>(job.options.priority.weight);
  summary.scheduling = wire::to_wire(scheduling);
  if (const std::optional<double> error = job.durable.summary.validation_error) {
    const ml::Objective objective = job.definition.specification->objective();
    summary.__set_validation_error(*error);
    summary.metric.emplace(metric_by_name("", objective).name, *error);
  }
  if (const std::optional<double> score = job.durable.summary.score) {
    summary.metric = {{metric_name(*job.definition.specification), *score}};
  }
  for (const auto& [node, tally] : job.tallies) {
    summary.tasks += static_cast<std::int64_t>(tally.tasks);
  }
  return summary;
}

wire::ExplainJobResponse report_explanation(const Scheduler& scheduler,
                                            const Job& job,
                                            TimePoint now) {
  wire::ExplainJobResponse report;
  report.job_id = job.id;
  report.kind = job.durable.summary.kind;
  report.state = wire::to_wire(job.state);
  report.scheduling = wire::to_wire(scheduler.scheduling());
  report.waiting = static_cast<std::int32_t>(scheduler.activity(job, now).waiting);
  for (const NodeExplanation& explanation : scheduler.explain(job, now)) {
    wire::NodeExplanation& node = report.nodes.emplace_back();
    node.node = explanation.node;
    node.attempts = static_cast<std::int32_t>(explanation.attempts);
    node.queued = static_cast<std::int32_t>(explanation.queued);
    node.tasks = static_cast<std::int64_t>(explanation.tasks);
    node.reason = explanation.reason;
    node.message = explanation.message;
    if (explanation.recent_share) {
      node.__set_recent_share(*explanation.recent_share);
    }
  }
  return report;
}

wire::JobEvent report_event(const JobEvent& event) {
  wire::JobEvent report;
  report.sequence = static_cast<std::int64_t>(event.sequence);
  report.time = event.time_ms;
  report.level = event.warning ? "warning" : "info";
  report.event = event.event;
  if (event.round) {
    report.__set_round(static_cast<std::int32_t>(*event.round));
  }
  if (event.shard) {
    report.__set_shard(static_cast<std::int32_t>(*event.shard) + 1);
  }
  if (event.attempt) {
    report.__set_attempt(static_cast<std::int64_t>(*event.attempt));
  }
  if (!event.node.empty()) {
    report.__set_node(event.node);
  }
  if (!event.reason.empty()) {
    report.__set_reason(event.reason);
  }
  if (!event.message.empty()) {
    report.__set_message(event.message);
  }
  return report;
}

std::string pending_command(const Job& job) {
  static constexpr std::array<const char*, 3> kNames = {"cancel", "pause", "resume"};
  return job.command ? kNames.at(static_cast<std::size_t>(*job.command)) : "";
}

void redact_for_viewer(wire::JobStatus& status) {
  status.warnings.clear();
  if (status.reason == kInvalidInputReason) {
    status.message = EndReason{status.reason, ""}.public_message();
    status.cause = wire::to_wire(Diagnostic{.code = status.cause.code, .message = status.message});
  }
}

}  // namespace gradmill::coordinator
