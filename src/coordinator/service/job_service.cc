#include "coordinator/service/job_service.h"

#include <algorithm>
#include <iterator>

#include "base/error.h"
#include "coordinator/core/kinds/training.h"
#include "coordinator/service/explanation_report.h"
#include "coordinator/service/model_report.h"
#include "coordinator/service/statistics_report.h"
#include "coordinator/service/status_report.h"
#include "wire/job_convert.h"
#include "wire/status_convert.h"

namespace gradmill::coordinator {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::uint32_t kEventsMax = 1000;
// A log is not looked at more often than this.
constexpr std::chrono::milliseconds kLogPause{50};

}  // namespace

wire::JobStatus JobService::follow(const JobQuery& query, std::chrono::milliseconds wait) {
  wire::JobStatus status;
  wire::AnswerRoom room;
  std::vector<RoundReport> rounds;
  std::uint32_t stored = 0;
  std::map<std::string, std::string> counted_names;
  {
    std::unique_lock lock = scheduler_.lock();
    if (query.version > 0 && query.gather.count() > 0) {
      scheduler_.await(lock, std::min(query.gather, wait), [&] {
        return has_ended(scheduler_.job_at(query.job).state);
      });
    }
    scheduler_.await(
        lock, wait, [&] { return scheduler_.job_at(query.job).version > query.version; });
    scheduler_.check_running();
    const Job& job = scheduler_.job_at(query.job);
    status = status_of(job, room);
    if (query.with_tasks) {
      counted_names = scheduler_->nodes().counted_names();
    }
    const std::uint32_t due = reports_due(job, query);
    const TrainingWork* const training = training_of(job);
    if (query.with_tasks || training == nullptr || training->finished().empty()) {
      stored = due;
    } else {
      const auto first =
          training->finished().begin() + std::min(query.rounds_known, training->durable().round);
      rounds.assign(first, first + due);
    }
  }
  if (stored > 0) {
    rounds = store_.rounds(query.job, query.rounds_known, stored, query.with_tasks);
  }
  for (RoundReport& round : rounds) {
    round.tasks.resize(query.with_tasks ? round.tasks.size() : 0);
    for (TaskReport& task : round.tasks) {
      if (const auto counted = counted_names.find(task.node); counted != counted_names.end()) {
        task.node = counted->second;
      }
    }
  }
  add_rounds(status, rounds, room);
  return status;
}

wire::JobStatus JobService::status_of(const Job& job, wire::AnswerRoom& room) {
  wire::JobStatus status = report_status(*scheduler_, job, room);
  status.notice = notice_of(job);
  if (const std::string version = models_.registered(job); !version.empty()) {
    status.__set_registered(version);
    status.champion = models_.champion_of(job.model);
    if (const std::shared_ptr<const ModelVersion> made = models_.find(version)) {
      status.metrics = made->lineage.metrics;
      status.doubt = made->lineage.doubt;
    }
  }
  return status;
}

std::string JobService::notice_of(const Job& job) {
  const std::optional<Error> failure = calls_.journal().failure();
  return failure && !has_ended(job.state) ? failure->what()
                                          : scheduler_->why_waiting(job, Clock::now());
}

wire::ControlJobResponse JobService::control(const std::string& id,
                                             JobCommand command,
                                             std::chrono::milliseconds wait,
                                             const std::string& call) {
  std::unique_lock lock = scheduler_.lock_running();
  if (const std::optional<std::int64_t> made_ms = calls_.made(call)) {
    if (scheduler_.job_at(id).submitted_ms > *made_ms) {
      throw Error(ErrorCode::kNotFound,
                  "job '" + id + "' was deleted, and its id now belongs to another job");
    }
  } else {
    if (command != JobCommand::kCancel && has_ended(scheduler_.job_at(id).state)) {
      throw invalid_input("job '" + id + "' has ended (" +
                          std::string(name_of(scheduler_.job_at(id).state)) + ")");
    }
    calls_.make(
        call, [&](TimePoint now) { return scheduler_->control(id, command, now); }, id);
  }
  scheduler_.await(lock, wait, [&] { return !scheduler_.job_at(id).move; });
  const Job& job = scheduler_.job_at(id);
  if (!job.move) {
    calls_.count_as_made(call);
  }
  wire::ControlJobResponse response;
  response.job_id = id;
  response.state = wire::to_wire(job.state);
  response.asked = asked_of(job);
  return response;
}

wire::JobSummary JobService::summary_of(const Job& job) {
  wire::JobSummary summary = summarize(*scheduler_, job);
  if (const std::string version = models_.registered(job); !version.empty()) {
    summary.__set_registered(version);
    if (const std::shared_ptr<const ModelVersion> made = models_.find(version)) {
      report_metric(*made, summary);
    }
  }
  if (!has_ended(job.state)) {
    summary.message = notice_of(job);
  }
  return summary;
}

std::vector<wire::JobSummary> JobService::list(std::uint32_t limit,
                                               const std::optional<JobCursor>& after) {
  const std::unique_lock lock = scheduler_.lock();
  const std::vector<std::string>& all = scheduler_->jobs().all();
  auto id = all.rbegin();
  if (after) {
    id = std::find(id, all.rend(), after->job);
    id = id != all.rend() && scheduler_.job_at(*id).submitted_ms == after->submitted_ms
             ? id + 1
             : std::find_if(all.rbegin(), all.rend(), [&](const std::string& one) {
                 return scheduler_.job_at(one).submitted_ms <= after->submitted_ms;
               });
  }
  std::vector<wire::JobSummary> summaries;
  for (; id != all.rend() && (limit == 0 || summaries.size() < limit); ++id) {
    summaries.push_back(summary_of(scheduler_.job_at(*id)));
  }
  return summaries;
}

std::vector<wire::JobSummary> JobService::list_beyond(
    std::vector<std::pair<JobNumber, std::string>>& ended) {
  const auto known = std::exchange(ended, {});
  std::vector<wire::JobSummary> summaries;
  const std::unique_lock lock = scheduler_.lock();
  for (const std::string& id : scheduler_->jobs().all()) {
    const Job& job = scheduler_.job_at(id);
    if (has_ended(job.state)) {
      ended.emplace_back(job.number, id);
    }
    if (!has_ended(job.state) || !std::binary_search(known.begin(), known.end(), ended.back())) {
      summaries.push_back(summary_of(job));
    }
  }
  std::sort(ended.begin(), ended.end());
  return summaries;
}

wire::JobSummary JobService::summary(const std::string& id) {
  const std::unique_lock lock = scheduler_.lock();
  return summary_of(scheduler_.job_at(id));
}

wire::GetJobResponse JobService::details(const std::string& id) {
  wire::GetJobResponse details;
  wire::AnswerRoom room;
  std::shared_ptr<const JobSpecification> specification;
  {
    const std::unique_lock lock = scheduler_.lock();
    const Job& job = scheduler_.job_at(id);
    details.status = status_of(job, room);
    const TrainingWork* const training = training_of(job);
    details.status.round =
        training == nullptr ? 0 : static_cast<std::int32_t>(training->durable().round);
    details.shard_rows.assign(job.shard_rows.begin(), job.shard_rows.end());
    details.model = job.model;
    details.priority = job.priority.level;
    details.weight = static_cast<std::int32_t>(job.priority.weight);
    specification = job.specification;
  }
  details.specification = wire::to_wire(*specification);
  return details;
}

wire::ExplainJobResponse JobService::explain(const std::string& job) {
  const std::unique_lock lock = scheduler_.lock();
  return coordinator::explain(*scheduler_, scheduler_.job_at(job), Clock::now());
}

std::uint64_t JobService::before_last_events(const std::string& id,
                                             std::uint64_t after,
                                             std::uint32_t count) {
  return std::max(after, store_.before_last_events(id, std::min(count, kEventsMax)));
}

wire::JobLogsResponse JobService::logs(const std::string& id,
                                       std::uint64_t after,
                                       std::chrono::milliseconds wait) {
  const Clock::time_point end = Clock::now() + wait;
  wire::JobLogsResponse log;
  for (;;) {
    std::uint64_t version = 0;
    {
      const std::unique_lock lock = scheduler_.lock();
      version = scheduler_.job_at(id).version;
      log.ended = has_ended(scheduler_.job_at(id).state);
      log.submitted = scheduler_.job_at(id).submitted_ms;
    }
    log.ended = log.ended && calls_.journal().flush();  // Its last events may be queued.
    const std::vector<JobEvent> events = store_.events(id, after, kEventsMax);
    if (!events.empty() || log.ended || Clock::now() >= end) {
      log.ended = log.ended && events.size() < kEventsMax;
      std::transform(events.begin(), events.end(), std::back_inserter(log.events), report_event);
      return log;
    }
    std::unique_lock lock = scheduler_.lock();
    scheduler_.await(lock, std::min<Duration>(end - Clock::now(), kLogPause), [] { return false; });
    scheduler_.await(
        lock, end - Clock::now(), [&] { return scheduler_.job_at(id).version > version; });
    scheduler_.check_running();
  }
}

wire::JobStatisticsResponse JobService::statistics(const std::string& id) {
  const std::unique_lock lock = scheduler_.lock();
  const Job& job = scheduler_.job_at(id);
  const std::optional<QueryStatistics> tasks = job_recorders_.statistics(id, Clock::now());
  wire::JobStatisticsResponse report;
  report.job_id = id;
  report.state = wire::to_wire(job.state);
  report.kind = job.work->name();
  if (tasks || !has_ended(job.state)) {
    report.__set_tasks(report_queries(tasks.value_or(QueryStatistics{})));
  }
  return report;
}

}  // namespace gradmill::coordinator
