// What clients ask of jobs that are here.
#include <algorithm>
#include <chrono>
#include <iterator>
#include <span>
#include <utility>

#include "base/error.h"
#include "base/event_log.h"
#include "coordinator/core/kinds/prediction.h"
#include "coordinator/core/kinds/training.h"
#include "coordinator/service/coordinator.h"
#include "coordinator/service/model_report.h"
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

wire::JobStatus Coordinator::follow(const JobQuery& query, std::chrono::milliseconds wait) {
  wire::JobStatus status;
  wire::AnswerRoom room;
  std::vector<RoundReport> rounds;
  std::uint32_t stored = 0;
  {
    std::unique_lock lock(mutex_);
    if (query.version > 0 && query.gather.count() > 0) {
      ended_.wait_for(lock, std::min(query.gather, wait), [&] {
        return stopping_ || has_ended(job_at(query.job).state);
      });
    }
    changed_.wait_for(
        lock, wait, [&] { return stopping_ || job_at(query.job).version > query.version; });
    check_running();
    const Job& job = job_at(query.job);
    status = status_of(job, room);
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
    rounds = store_.rounds(query.job, query.rounds_known, stored);
  }
  for (RoundReport& round : rounds) {
    round.tasks.resize(query.with_tasks ? round.tasks.size() : 0);
  }
  add_rounds(status, rounds, room);
  return status;
}

wire::JobStatus Coordinator::status_of(const Job& job, wire::AnswerRoom& room) {
  wire::JobStatus status = report_status(scheduler_, job, room);
  status.notice = notice_of(job);
  if (const std::string version = registered(job); !version.empty()) {
    status.__set_registered(version);
    status.champion = models().champion_of(job.model);
    if (const std::shared_ptr<const ModelVersion> made = models().find(version)) {
      status.metrics = made->lineage.metrics;
      status.doubt = made->lineage.doubt;
    }
  }
  return status;
}

std::string Coordinator::registered(const Job& job) const {
  const bool is_registered = job.state == JobState::kSucceeded && job.registers_model();
  return is_registered ? model_keeper_.registered(job.model, job.id, job.ended_ms) : "";
}

std::string Coordinator::notice_of(const Job& job) {
  const std::string trouble = has_ended(job.state) ? "" : journal_.trouble_of(job.id);
  return trouble.empty() ? scheduler_.why_waiting(job, Clock::now()) : trouble;
}

wire::ControlJobResponse Coordinator::control(const std::string& id,
                                              JobCommand command,
                                              std::chrono::milliseconds wait,
                                              const std::string& call) {
  std::unique_lock lock = lock_running();
  if (command == JobCommand::kResume && job_at(id).state == JobState::kPaused) {
    if (!recent_calls_.find(call)) {
      const std::vector<BlobRef> blobs = job_at(id).specification->blobs();
      const JobPriority priority = job_at(id).priority;
      lock.unlock();
      prepare_room(blobs, priority);
      lock = lock_running();
    }
    bring_back_blobs(lock, id, call);
  }
  if (const std::optional<std::int64_t> made_ms = recent_calls_.find(call)) {
    if (job_at(id).submitted_ms > *made_ms) {
      throw Error(ErrorCode::kNotFound, "job '" + id + "' is gone; another one has its id now");
    }
  } else {
    if (command == JobCommand::kResume) {
      check_data(id);
    }
    if (command != JobCommand::kCancel && has_ended(job_at(id).state)) {
      throw invalid_input("job '" + id + "' has ended (" + std::string(name_of(job_at(id).state)) +
                          ")");
    }
    make(
        call, [&](TimePoint now) { return scheduler_.control(id, command, now); }, id);
  }
  changed_.wait_for(lock, wait, [&] { return stopping_ || !job_at(id).move; });
  if (command == JobCommand::kResume) {
    check_data(id);
  }
  const Job& job = job_at(id);
  wire::ControlJobResponse response;
  response.job_id = id;
  response.state = wire::to_wire(job.state);
  response.asked = asked_of(job);
  return response;
}

wire::JobSummary Coordinator::summary_of(const Job& job) {
  wire::JobSummary summary = summarize(scheduler_, job);
  if (const std::string version = registered(job); !version.empty()) {
    summary.__set_registered(version);
    if (const std::shared_ptr<const ModelVersion> made = models().find(version)) {
      report_metric(*made, summary);
    }
  }
  if (!has_ended(job.state)) {
    summary.message = notice_of(job);
  }
  return summary;
}

std::vector<wire::JobSummary> Coordinator::jobs(std::uint32_t limit,
                                                const std::optional<JobCursor>& after) {
  const std::lock_guard lock(mutex_);
  const std::vector<std::string>& all = scheduler_.jobs().all();
  auto id = all.rbegin();
  if (after) {
    id = std::find(id, all.rend(), after->job);
    id = id != all.rend() && job_at(*id).submitted_ms == after->submitted_ms
             ? id + 1
             : std::find_if(all.rbegin(), all.rend(), [&](const std::string& one) {
                 return job_at(one).submitted_ms <= after->submitted_ms;
               });
  }
  std::vector<wire::JobSummary> summaries;
  for (; id != all.rend() && (limit == 0 || summaries.size() < limit); ++id) {
    summaries.push_back(summary_of(job_at(*id)));
  }
  return summaries;
}

std::vector<wire::JobSummary> Coordinator::jobs_beyond(
    std::vector<std::pair<JobNumber, std::string>>& ended) {
  const auto known = std::exchange(ended, {});
  std::vector<wire::JobSummary> summaries;
  const std::lock_guard lock(mutex_);
  for (const std::string& id : scheduler_.jobs().all()) {
    const Job& job = job_at(id);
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

wire::JobSummary Coordinator::summary(const std::string& id) {
  const std::lock_guard lock(mutex_);
  return summary_of(job_at(id));
}

wire::GetJobResponse Coordinator::job(const std::string& id) {
  wire::GetJobResponse details;
  wire::AnswerRoom room;
  std::shared_ptr<const JobSpecification> specification;
  {
    const std::lock_guard lock(mutex_);
    const Job& job = job_at(id);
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

std::uint64_t Coordinator::before_last_events(const std::string& id,
                                              std::uint64_t after,
                                              std::uint32_t count) {
  return std::max(after, store_.before_last_events(id, std::min(count, kEventsMax)));
}

wire::JobLogsResponse Coordinator::logs(const std::string& id,
                                        std::uint64_t after,
                                        std::chrono::milliseconds wait) {
  const Clock::time_point end = Clock::now() + wait;
  wire::JobLogsResponse log;
  for (;;) {
    std::uint64_t version = 0;
    {
      const std::lock_guard lock(mutex_);
      version = job_at(id).version;
      log.ended = has_ended(job_at(id).state);
      log.submitted = job_at(id).submitted_ms;
    }
    if (log.ended) {
      try {
        journal_.flush(id);
      } catch (const Error&) {
        log.ended = false;  // Its last events may still come.
      }
    }
    const std::vector<JobEvent> events = store_.events(id, after, kEventsMax);
    if (!events.empty() || log.ended || Clock::now() >= end) {
      log.ended = log.ended && events.size() < kEventsMax;
      std::transform(events.begin(), events.end(), std::back_inserter(log.events), report_event);
      return log;
    }
    std::unique_lock lock(mutex_);
    ended_.wait_until(lock, std::min(end, Clock::now() + kLogPause), [&] { return stopping_; });
    changed_.wait_until(lock, end, [&] { return stopping_ || job_at(id).version > version; });
    check_running();
  }
}

void Coordinator::remove(const std::string& id, const std::string& call) {
  CallMade made_now{call};
  {
    const std::unique_lock lock = lock_running();
    if (recent_calls_.find(call)) {
      return;
    }
    made_now.made_ms = scheduler_.wall_ms(Clock::now());
    if (!has_ended(job_at(id).state)) {
      throw invalid_input("job '" + id + "' is " + std::string(name_of(job_at(id).state)) +
                          "; cancel it first");
    }
    if (!scheduler_.is_forgettable(job_at(id))) {
      throw Error(ErrorCode::kUnavailable, "a node has yet to let go of job '" + id + "'");
    }
  }
  journal_.run([&] {
    if (!made(call)) {
      static_cast<void>(remove_stored({&id, 1}, made_now));
    }
  });
  try {
    // Somebody may wait for the room that its data takes.
    for (bool has_more = journal_.has_trouble(); has_more;) {
      journal_.run([&] { has_more = !store_.collect({}, false).files.empty(); });
    }
  } catch (const Error&) {
    return;  // It is gone, and client gc finds what is left.
  }
}

std::optional<std::int64_t> Coordinator::made(const std::string& call) const {
  const std::lock_guard lock(mutex_);
  return recent_calls_.find(call);
}

void Coordinator::change_models(const CallMade& call,
                                const ModelService::Edit& edit,
                                const ModelService::Again& again) {
  journal_.run([&] {
    const std::optional<std::int64_t> made_ms = made(call.call);
    model_keeper_.change([&](ModelRegistry& registry) -> std::vector<Record> {
      if (made_ms) {
        if (again) {
          again(registry, *made_ms);
        }
        return {};
      }
      std::vector<Record> records = edit(registry);
      if (!call.call.empty() && !records.empty()) {
        records.emplace_back(call);
      }
      return records;
    });
    const std::lock_guard lock(mutex_);
    recent_calls_.add(call);
  });
}

void Coordinator::check_running() const {
  if (stopping_) {
    throw Error(ErrorCode::kUnavailable, "the coordinator is stopping");
  }
}

std::unique_lock<std::mutex> Coordinator::lock_running() const {
  std::unique_lock lock(mutex_);
  check_running();
  return lock;
}

}  // namespace gradmill::coordinator
