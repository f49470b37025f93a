#include "coordinator/service/status_report.h"

#include <algorithm>
#include <array>
#include <deque>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

#include "coordinator/core/kinds/prediction.h"
#include "coordinator/core/kinds/training.h"
#include "protocol/metric.h"
#include "wire/scheduling_convert.h"
#include "wire/status_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::coordinator {
namespace {

constexpr std::size_t kTasksMax = 20'000;
constexpr std::size_t kRoundsMaxPerAnswer = 10'000;

wire::PredictionStatus report_prediction(const PredictionPlan& plan,
                                         const PredictionProgress& progress) {
  const auto done = static_cast<std::int64_t>(progress.rows_durable);
  const auto wrong = static_cast<std::int64_t>(progress.wrong_durable);
  wire::PredictionStatus report;
  report.rows = static_cast<std::int64_t>(progress.rows);
  report.rows_done = done;
  if (plan.labelled) {
    report.__set_wrong(wrong);
  }
  const auto labelled = done - static_cast<std::int64_t>(progress.unlabelled_durable);
  if (plan.labelled && labelled > 0) {
    report.__set_accuracy(static_cast<double>(labelled - wrong) / static_cast<double>(labelled));
  }
  report.batch_size = static_cast<std::int32_t>(progress.batch_rows);
  report.model = plan.model.model;
  report.version = static_cast<std::int32_t>(plan.model.version);
  return report;
}

/// What a JobStatus and a JobSummary both have.
template <class Report>
Report report_job(const Job& job) {
  Report report;
  report.job_id = job.id;
  report.kind = job.work->name();
  report.state = wire::to_wire(job.state);
  report.exact = true;
  if (const PredictionProgress* const progress = prediction_of(job)) {
    report.__set_prediction(report_prediction(*job.specification->prediction(), *progress));
  } else if (const TrainingWork* const training = training_of(job)) {
    report.round = static_cast<std::int32_t>(training->durable().round);
    report.rounds = static_cast<std::int32_t>(job.specification->training().rounds);
    report.exact = training->durable().exact;
  }
  report.shards = static_cast<std::int32_t>(job.shard_rows.size());
  report.submitted = job.submitted_ms;
  report.ended = job.ended_ms;
  if (job.ended_ms != 0) {
    report.__set_seconds(
        static_cast<double>(std::max<std::int64_t>(job.ended_ms - job.submitted_ms, 0)) / 1000);
  }
  report.reason = job.end.reason;
  report.message = job.end.message;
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

wire::TaskReport report_task_of_round(const TaskReport& task) {
  wire::TaskReport report;
  report.shard = static_cast<std::int32_t>(task.shard) + 1;
  report.node = task.node;
  report.transfer = task.transfer;
  report.compute = task.compute;
  report.wait = task.wait;
  report.epochs = static_cast<std::int32_t>(task.epochs);
  report.loss = task.loss;
  report.offers = static_cast<std::int32_t>(task.offers);
  return report;
}

wire::RoundReport report_round(const RoundReport& round) {
  wire::RoundReport report;
  report.round = static_cast<std::int32_t>(round.round);
  if (round.validation_error) {
    report.__set_validation_error(*round.validation_error);
  }
  report.seconds = round.seconds;
  report.aggregate = round.aggregate;
  report.validate = round.validate;
  std::transform(round.tasks.begin(),
                 round.tasks.end(),
                 std::back_inserter(report.tasks),
                 report_task_of_round);
  for (const std::uint32_t shard : round.missing) {
    report.missing_shards.push_back(static_cast<std::int32_t>(shard) + 1);
  }
  return report;
}

/// Of the last round that was validated.
std::optional<double> last_error(const TrainingWork* training) {
  if (training == nullptr) {
    return std::nullopt;
  }
  const std::vector<RoundReport>& rounds = training->finished();
  const auto last = std::find_if(rounds.rbegin(), rounds.rend(), [](const RoundReport& report) {
    return report.validation_error.has_value();
  });
  return last == rounds.rend() ? training->validation_error() : last->validation_error;
}

}  // namespace

std::uint32_t reports_due(const Job& job, const JobQuery& query) {
  const std::size_t per_round = query.with_tasks ? job.shard_rows.size() : 0;
  const std::size_t most = per_round == 0
                               ? kRoundsMaxPerAnswer
                               : std::min(kRoundsMaxPerAnswer, kTasksMax / per_round + 1);
  const TrainingWork* const training = training_of(job);
  const std::uint32_t all = training == nullptr ? 0 : training->durable().round;
  return std::min(static_cast<std::uint32_t>(most), all - std::min(all, query.rounds_known));
}

wire::JobStatus report_status(const Scheduler& scheduler, const Job& job, wire::AnswerRoom& room) {
  auto report = report_job<wire::JobStatus>(job);
  report.revision = static_cast<std::int64_t>(job.version);
  report.asked = asked_of(job);
  report.ahead = static_cast<std::int32_t>(scheduler.jobs().ahead(job));
  const TrainingWork* const training = training_of(job);
  if (job.round) {
    report.round = static_cast<std::int32_t>(training == nullptr ? job.round->number()
                                                                 : training->rounds_advanced() + 1);
    report.shards_done = static_cast<std::int32_t>(job.round->done());
  } else if (job.state == JobState::kRunning || job.state == JobState::kRecovering) {
    // Nothing is left to do: the last of it waits to be validated, or durable.
    report.round = training == nullptr ? 0 : static_cast<std::int32_t>(training->rounds_advanced());
    report.shards_done = report.shards;
  }
  const BlobRef weights = training == nullptr ? BlobRef{} : training->durable().result().ref;
  if (training != nullptr && training->durable().best_round > 0) {
    report.__set_best_round(static_cast<std::int32_t>(training->durable().best_round));
  }
  if (weights.bytes > 0) {
    report.__set_parameters_sha256(wire::to_wire(weights.digest));
    report.parameters_bytes = static_cast<std::int64_t>(weights.bytes);
  }
  const std::map<std::string, NodeTally> by_name = tallies_of_all(scheduler, job);
  const std::vector<std::pair<std::string, NodeTally>> tallies(by_name.begin(), by_name.end());
  static_cast<void>(wire::fill(report.nodes, room, tallies, 0, report_tally));
  report.job_digest = wire::to_wire(job.digest);
  return report;
}

void add_rounds(wire::JobStatus& to,
                const std::vector<RoundReport>& rounds,
                wire::AnswerRoom& room) {
  if (wire::fill(to.finished, room, rounds, 0, report_round) || !to.finished.empty()) {
    return;
  }
  // No answer holds the tasks of this round: it has those that do fit.
  wire::RoundReport& report = to.finished.emplace_back(report_round(rounds.front()));
  const std::vector<wire::TaskReport> tasks = std::exchange(report.tasks, {});
  if (room.take(report)) {
    static_cast<void>(wire::fill(report.tasks, room, tasks, 0));
  }
}

wire::JobSummary summarize(const Scheduler& scheduler, const Job& job) {
  auto summary = report_job<wire::JobSummary>(job);
  summary.priority = job.priority.level;
  summary.weight = static_cast<std::int32_t>(job.priority.weight);
  summary.scheduling = wire::to_wire(scheduler.job_nodes().mode());
  const std::optional<double> error = last_error(training_of(job));
  if (error) {
    summary.__set_validation_error(*error);
    summary.metric.emplace(metric_called("", job.specification->training().rule.objective).name,
                           *error);
  }
  for (const auto& [node, tally] : job.tallies) {
    summary.tasks += static_cast<std::int64_t>(tally.tasks);
  }
  for (const auto& [node, tally] : job.earlier_tallies) {
    summary.tasks += static_cast<std::int64_t>(tally.tasks);
  }
  return summary;
}

std::map<std::string, NodeTally> tallies_of_all(const Scheduler& scheduler, const Job& job) {
  const NodeRegistry& nodes = scheduler.nodes();
  const std::map<std::string, std::string> counted = nodes.counted_names();
  std::map<std::string, NodeTally> all;
  for (const auto& [name, tally] : scheduler.tallies(job)) {
    NodeTally& sum = all[counted.contains(name) ? counted.at(name) : name];
    sum.tasks += tally.tasks;
    sum.refused += tally.refused;
    sum.failed += tally.failed;
  }
  for (NodeId node = 0; node < nodes.size(); ++node) {
    if (const Node& one = nodes.at(node); one.counts() && !counted.contains(one.address.text())) {
      all.try_emplace(one.address.text());
    }
  }
  return all;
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

std::string asked_of(const Job& job) {
  std::optional<JobCommand> asked = job.next_command;
  if (!asked && job.move && job.state == JobState::kPaused && job.move->to == JobState::kPending) {
    asked = JobCommand::kResume;
  } else if (!asked && job.move && job.move->awaits_nodes && job.move->to != JobState::kPending) {
    asked = job.move->to == JobState::kPaused ? JobCommand::kPause : JobCommand::kCancel;
  }
  static constexpr std::array<const char*, 3> kNames = {"cancel", "pause", "resume"};
  return asked ? kNames.at(static_cast<std::size_t>(*asked)) : "";
}

std::vector<std::string> expired_jobs(const Scheduler& scheduler,
                                      const Retention& rule,
                                      TimePoint now) {
  const JobTable& jobs = scheduler.jobs();
  std::vector<std::string> ended = jobs.first_to_go(rule.jobs, jobs.ended().size());
  const std::int64_t oldest = scheduler.wall_ms(now) - rule.age.count();
  std::erase_if(ended, [&](const std::string& id) {
    return rule.age.count() > 0 && scheduler.find(id)->ended_ms > oldest;
  });
  return ended;
}

}  // namespace gradmill::coordinator
