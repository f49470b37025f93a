#include "coordinator/service/job_service.h"

#include <algorithm>
#include <iterator>
#include <map>

#include <fmt/core.h>

#include "base/buckets.h"
#include "base/error.h"
#include "base/utc_time.h"
#include "coordinator/service/model_report.h"
#include "coordinator/service/status_report.h"
#include "coordinator/statistics/statistics_report.h"
#include "wire/diagnostic_convert.h"
#include "wire/job_convert.h"
#include "wire/status_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::coordinator {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::uint32_t kEventsMax = 1000;
// The minimum interval between two reads of an event log.
constexpr std::chrono::milliseconds kLogPause{50};

/// Maps the additional addresses of a node's process to the address that the job's tallies use.
std::map<std::string, std::string> canonical_addresses(const Scheduler& scheduler, const Job& job) {
  const NodeTallies tallies = scheduler.tallies(job);
  std::map<std::string, std::string> by_process;
  for (const Node* const node : scheduler.nodes()) {
    if (!node->foreign && tallies.contains(node->address.text())) {
      by_process[node->hello.incarnation] = node->address.text();
    }
  }
  std::map<std::string, std::string> addresses;
  for (const Node* const node : scheduler.nodes()) {
    if (!node->foreign && !tallies.contains(node->address.text())) {
      addresses[node->address.text()] = by_process.at(node->hello.incarnation);
    }
  }
  return addresses;
}

/// Adds the `output` that a job has written, if any. Only the store knows the version of a file.
void report_output(JobStore& store, const std::string& output, wire::JobStatus& status) {
  if (output.empty()) {
    return;
  }
  if (is_s3_url(output)) {
    status.prediction.__set_output(output);
  } else if (const std::optional<FileRef> file = store.output_file(status.job_id)) {
    status.prediction.__set_output(std::string(kStoreScheme) + file->text());
  }
}

void check_resumable(const Job& job) {
  if (!job.end.resumable) {
    throw invalid_input(fmt::format(
        "job '{}' cannot be resumed: {}",
        job.id,
        job.end.is_deterministic()
            ? "it would fail in the same way; change its data or options, and submit a new job"
            : "its saved work is gone, as after gradmill gc --discard-unfetched or an upgrade; "
              "submit it again with a "
              "new id"));
  }
}

}  // namespace

wire::JobStatus JobService::follow(const JobQuery& query, std::chrono::milliseconds wait) {
  wire::JobStatus status;
  wire::ResponseBudget budget;
  std::vector<RoundReport> rounds;
  std::uint32_t stored = 0;
  std::string output;
  std::map<std::string, std::string> canonical;
  {
    std::unique_lock lock = scheduler_.lock();
    if (query.version > 0 && query.gather.count() > 0) {
      scheduler_.await(lock, std::min(query.gather, wait), [&] {
        return has_ended(scheduler_.job_at(query.job).state);
      });
    }
    scheduler_.await(
        lock, wait, [&] { return scheduler_.job_at(query.job).revision > query.version; });
    scheduler_.check_running();
    const Job& job = scheduler_.job_at(query.job);
    status = status_of(job, query.with_tasks, budget);
    output = job.has_written_output() ? job.options.output.name : "";
    if (query.with_tasks) {
      canonical = canonical_addresses(*scheduler_, job);
    }
    const std::uint32_t due = reports_due(job, query);
    if (query.with_tasks || job.rounds.size() != job.durable.summary.round) {
      stored = due;
    } else if (due > 0) {
      const auto first = job.rounds.begin() + query.rounds_known;
      rounds.assign(first, first + due);
    }
  }
  report_output(store_, output, status);
  if (stored > 0) {
    rounds = store_.rounds(query.job, query.rounds_known, stored, query.with_tasks);
  }
  for (RoundReport& round : rounds) {
    for (TaskReport& task : round.tasks) {
      if (const auto found = canonical.find(task.node); found != canonical.end()) {
        task.node = found->second;
      }
    }
  }
  add_rounds(status, rounds, budget);
  return status;
}

wire::JobStatus JobService::status_of(const Job& job,
                                      bool with_curves,
                                      wire::ResponseBudget& budget) {
  const JobActivity activity = scheduler_->activity(job, Clock::now());
  wire::JobStatus status =
      report_status(job, activity, scheduler_->tallies(job), with_curves, budget);
  status.notice = notice_of(job, activity);
  if (const std::string version = models_.registered(job); !version.empty()) {
    status.__set_registered(version);
    status.champion = models_.champion_of(version.substr(0, version.rfind('@')));
  }
  return status;
}

std::string JobService::notice_of(const Job& job, const JobActivity& activity) {
  if (has_ended(job.state)) {
    return activity.notice;
  }
  const std::optional<Error> failure = calls_.journal().failure();
  return failure ? failure->what() : computations_.obstacle(job.id).value_or(activity.notice);
}

wire::ControlJobResponse JobService::control(const std::string& id,
                                             JobCommand command,
                                             std::chrono::milliseconds wait,
                                             const std::string& call) {
  std::unique_lock lock = scheduler_.lock_running();
  if (const std::optional<std::int64_t> made_ms = calls_.accepted_at(call)) {
    if (scheduler_.job_at(id).submitted_ms > *made_ms) {
      throw Error(ErrorCode::kNotFound,
                  fmt::format("job '{}' was deleted, and its id now belongs to another job", id));
    }
  } else if (command == JobCommand::kResume && scheduler_.job_at(id).state == JobState::kFailed) {
    resume_failed(lock, id, call);
  } else {
    if (const JobState state = scheduler_.job_at(id).state;
        command != JobCommand::kCancel && has_ended(state)) {
      throw invalid_input(fmt::format("job '{}' has ended ({})", id, name_of(state)));
    }
    calls_.apply(call, [&](TimePoint now) { return scheduler_->control(id, command, now); });
  }
  scheduler_.await(lock, wait, [&] { return !scheduler_.job_at(id).changing_state; });
  const Job& job = scheduler_.job_at(id);
  wire::ControlJobResponse response;
  response.job_id = id;
  response.state = wire::to_wire(job.state);
  response.pending_command = pending_command(job);
  return response;
}

wire::RunInfo JobService::annotate(const wire::AnnotateJobRequest& request,
                                   const std::string& call) {
  const std::string& id = request.job_id;
  require_input(!request.__isset.name || !request.name.empty(), "the run's name is empty");
  {
    std::unique_lock lock = scheduler_.lock_running();
    calls_.await_durable(lock, id);  // The transaction below may overtake the job's submission.
  }
  calls_.transact({call, wall_now_ms()}, Journal::IfBlocked::kRefuse, [&] {
    const std::unique_lock lock = scheduler_.lock();
    const Job& job = scheduler_.job_at(id);
    JobAnnotated record = {id, job.options.run, job.is_named || request.__isset.name};
    RunInfo& run = record.run;
    run.name = request.__isset.name ? request.name : run.name;
    run.tags = request.__isset.tags ? request.tags : run.tags;
    run.note = request.__isset.note ? request.note : run.note;
    check_run_info(run);
    return Journal::Transaction{{record}, [this, record] {
                                  const std::unique_lock committed = scheduler_.lock();
                                  scheduler_->annotate(record);
                                }};
  });
  return summary(id).run;
}

void JobService::resume_failed(SharedScheduler::Lock& lock,
                               const std::string& id,
                               const std::string& call) {
  const auto version = [&] {
    const Job& job = scheduler_.job_at(id);
    return std::pair(job.number, job.revision);
  };
  // Another request may resume, release or replace the job while the lock is released.
  while (scheduler_.job_at(id).state == JobState::kFailed &&
         !scheduler_.job_at(id).changing_state) {
    check_resumable(scheduler_.job_at(id));
    const auto before = version();
    lock.unlock();
    std::optional<SavedWork> work = store_.saved_work(id);
    lock.lock();
    scheduler_.check_running();
    if (version() != before) {
      continue;
    }
    if (!work || work->rounds.size() != scheduler_.job_at(id).durable.summary.round) {
      throw Error(ErrorCode::kFailed,
                  fmt::format("job '{}' cannot be resumed: its checkpoint is missing or corrupt; "
                              "submit it again with a new id",
                              id));
    }
    job_recorders_.forget(id);
    calls_.apply(
        call, [&](TimePoint now) { return scheduler_->resume_failed(id, *std::move(work), now); });
  }
  calls_.store_key(call);
}

wire::JobSummary JobService::summary_of(const Job& job) {
  wire::JobSummary summary = summarize(job, scheduler_->scheduling());
  if (const std::string version = models_.registered(job); !version.empty()) {
    summary.__set_registered(version);
    if (const std::shared_ptr<const ModelVersion> made = models_.find(version)) {
      report_metric(*made, summary);
    }
  }
  if (!has_ended(job.state)) {
    summary.message = notice_of(job, scheduler_->activity(job, Clock::now()));
  }
  if (job.state == JobState::kRunning) {
    const QueryStatistics tasks =
        job_recorders_.statistics(job.id, Clock::now()).value_or(QueryStatistics{});
    summary.queries_per_second = summary.rows_per_second = tasks.rows_per_second;
  }
  return summary;
}

std::vector<wire::JobSummary> JobService::list(std::uint32_t limit,
                                               const std::optional<JobCursor>& after) {
  const std::unique_lock lock = scheduler_.lock();
  const std::vector<const Job*> all = scheduler_->jobs();
  auto next = all.rbegin();
  if (after) {
    const Job* const last = scheduler_->find(after->job);
    const bool exists = last != nullptr && last->submitted_ms == after->submitted_ms;
    next = std::find_if(next, all.rend(), [&](const Job* job) {
      return exists ? job->number < last->number : job->submitted_ms <= after->submitted_ms;
    });
  }
  std::vector<wire::JobSummary> summaries;
  for (; next != all.rend() && (limit == 0 || summaries.size() < limit); ++next) {
    summaries.push_back(summary_of(**next));
  }
  return summaries;
}

std::vector<wire::JobSummary> JobService::list_beyond(std::vector<EndedJob>& ended) {
  const auto known = std::exchange(ended, {});
  std::vector<wire::JobSummary> summaries;
  const std::unique_lock lock = scheduler_.lock();
  for (const Job* const job : scheduler_->jobs()) {
    if (has_ended(job->state)) {
      ended.push_back({job->number, job->revision, {job->id, job->submitted_ms}});
    }
    if (!has_ended(job->state) || !std::binary_search(known.begin(), known.end(), ended.back())) {
      summaries.push_back(summary_of(*job));
    }
  }
  return summaries;
}

std::size_t JobService::unfetched() {
  const std::unique_lock lock = scheduler_.lock();
  return scheduler_->unfetched_jobs(Clock::now());
}

wire::JobSummary JobService::summary(const std::string& id) {
  const std::unique_lock lock = scheduler_.lock();
  return summary_of(scheduler_.job_at(id));
}

wire::GetJobResponse JobService::details(const std::string& id) {
  wire::GetJobResponse details;
  wire::ResponseBudget budget;
  std::shared_ptr<const JobSpecification> specification;
  std::string output;
  {
    const std::unique_lock lock = scheduler_.lock();
    const Job& job = scheduler_.job_at(id);
    details.status = status_of(job, /*with_curves=*/true, budget);
    details.status.round = static_cast<std::int32_t>(job.durable.summary.round);
    details.shard_rows.assign(job.definition.shard_rows.begin(), job.definition.shard_rows.end());
    details.model = job.options.model;
    details.priority = job.options.priority.level;
    details.weight = static_cast<std::int32_t>(job.options.priority.weight);
    details.stored_files =
        static_cast<std::int64_t>(job.options.inputs.size() + job.options.more_input_count);
    details.nodes = job.options.nodes;
    if (job.durable.outputs.contains(job::kFileOutput)) {
      details.__set_output(wire::to_wire(job.durable.outputs.at(job::kFileOutput)));
    }
    specification = job.definition.specification;
    output = job.has_written_output() ? job.options.output.name : "";
  }
  report_output(store_, output, details.status);
  details.specification = encode_specification(*specification);
  // The largest specifications leave no space for the tallies of thousands of nodes.
  const std::vector<wire::NodeReport> nodes = std::exchange(details.status.nodes, {});
  wire::ResponseBudget rest;
  if (rest.take(details)) {
    static_cast<void>(wire::fill(details.status.nodes, rest, nodes, 0));
  }
  return details;
}

std::vector<FileRef> JobService::inputs(const std::string& job) {
  const std::unique_lock lock = scheduler_.lock();
  return scheduler_.job_at(job).options.inputs;
}

wire::ExplainJobResponse JobService::explain(const std::string& job) {
  const std::unique_lock lock = scheduler_.lock();
  return report_explanation(*scheduler_, scheduler_.job_at(job), Clock::now());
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
    std::uint64_t revision = 0;
    {
      const std::unique_lock lock = scheduler_.lock();
      revision = scheduler_.job_at(id).revision;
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
        lock, end - Clock::now(), [&] { return scheduler_.job_at(id).revision > revision; });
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
  report.kind = job.durable.summary.kind;
  if (tasks || !has_ended(job.state)) {
    report.__set_tasks(report_queries(tasks.value_or(QueryStatistics{})));
  }
  return report;
}

}  // namespace gradmill::coordinator
