// What clients ask of jobs and their data.
#include <algorithm>
#include <chrono>
#include <iterator>
#include <set>
#include <span>
#include <utility>

#include "base/error.h"
#include "base/event_log.h"
#include "coordinator/core/kinds/prediction.h"
#include "coordinator/core/kinds/training.h"
#include "coordinator/service/coordinator.h"
#include "coordinator/service/job_intake.h"
#include "coordinator/service/model_report.h"
#include "coordinator/service/status_report.h"
#include "ml/server_optimizer.h"
#include "ml/topology.h"
#include "ml/training_rule.h"
#include "protocol/model_name.h"
#include "protocol/specification_check.h"
#include "wire/job_convert.h"
#include "wire/status_convert.h"

namespace gradmill::coordinator {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::uint32_t kEventsMax = 1000;
// A log is not looked at more often than this.
constexpr std::chrono::milliseconds kLogPause{50};
// Small models may train beside each other however small the cache is.
constexpr std::uint64_t kRoomForWeightsMin = std::uint64_t{64} << 20U;

void check_submit_options(const SubmitOptions& options, const JobSpecification& specification) {
  if (const PredictionPlan* const plan = specification.prediction(); !options.model.empty()) {
    if (plan == nullptr) {
      check_model_name(options.model);
    } else if (parse_model_reference(options.model).model != plan->model.model) {
      throw invalid_input("a prediction job registers no model, and may name only its own");
    }
  }
  if (!is_valid(options.priority)) {
    throw invalid_input("a priority is from -" + std::to_string(kPriorityMax) + " to " +
                        std::to_string(kPriorityMax) + ", a weight from 1 to " +
                        std::to_string(kWeightMax));
  }
}

/// Of a training job: so many generations of weights, each with what the server's optimiser
/// remembers of every parameter, in double, and the best weights, and an ensemble's fits that have
/// yet to join. The state folder holds two at most, the memory one while the job does not run.
std::uint64_t bytes_of_rounds(const JobSpecification& job, std::uint64_t generations) {
  if (job.prediction() != nullptr) {
    return 0;
  }
  const auto& [rule, server] = std::tie(job.training().rule, job.training().server);
  const std::uint64_t weight = ml::element_bytes(rule.precision);
  const std::uint64_t moments = server.optimizer == ml::ServerOptimizer::kAdam       ? 2
                                : server.optimizer == ml::ServerOptimizer::kMomentum ? 1
                                                                                     : 0;
  return ml::network_count(rule) * ml::parameter_count(rule.topology) *
         ((job.is_ensemble() ? 2 : 1) * weight + generations * (weight + moments * sizeof(double)));
}

}  // namespace

std::vector<Digest> Coordinator::submit(const std::string& id,
                                        const JobSpecification& specification,
                                        const SubmitOptions& options) {
  check_specification(specification);
  check_submit_options(options, specification);
  const auto shared = std::make_shared<const JobSpecification>(specification);
  const std::vector<BlobRef> blobs = shared->blobs();
  // The digest of a prediction job has its version, by whatever name that was asked for.
  const auto is_for_the_same_model = [&](const Job& job) {
    return specification.prediction() != nullptr || job.model == options.model;
  };
  const auto submitted = [&] {
    const Job* const job = scheduler_.find(id);
    if (job != nullptr && job->digest != job_digest(*shared)) {
      throw invalid_input("job '" + id + "' exists with another specification; use another --id");
    }
    if (job != nullptr && (!is_for_the_same_model(*job) || job->priority != options.priority)) {
      throw invalid_input("job '" + id + "' exists with another --model, --priority or --weight; " +
                          "use another --id");
    }
    return job != nullptr;
  };
  {
    std::unique_lock lock(mutex_);
    if (submitted()) {
      await_durable(lock, id);
      return {};
    }
  }
  check_size(blobs);
  {
    const std::lock_guard lock(mutex_);
    check_room_for_a_job(specification);
  }
  if (!options.model.empty() && !specification.prediction()) {
    model_keeper_.check_room(options.model);
  }
  check_store();
  store_.check_room(blobs, bytes_of_rounds(specification, 2));
  std::vector<Digest> missing = blobs_.pin(blobs);
  if (!missing.empty()) {
    prepare_room(blobs, options.priority);
    return missing;
  }
  std::unique_lock<std::mutex> lock(mutex_, std::defer_lock);
  try {
    JobSubmission submission = admit(id, shared);
    submission.model = options.model;
    submission.priority = options.priority;
    store_.put_ahead(submission.blobs);
    lock.lock();
    check_running();
    if (submitted()) {
      blobs_.unpin(blobs);
    } else {
      check_room_for_a_job(specification);
      pinned_.insert(id);
      ask({}, [&](TimePoint now) { return scheduler_.submit(std::move(submission), now); });
    }
  } catch (const std::exception&) {
    blobs_.unpin(blobs);
    throw;
  }
  await_durable(lock, id);
  return {};
}

JobSubmission Coordinator::admit(const std::string& id,
                                 const std::shared_ptr<const JobSpecification>& specification) {
  if (!specification->prediction()) {
    return admit_job(id, specification, blobs_);
  }
  const BlobRef& ref = specification->prediction()->model.file;
  const std::optional<Blob> file = model_keeper_.file(ref);
  if (!file) {
    throw Error(ErrorCode::kNotFound,
                "the model of the job, " + specification->prediction()->model.model + '@' +
                    std::to_string(specification->prediction()->model.version) +
                    ", is not (or no longer) here");
  }
  return admit_prediction(id, specification, *file, blobs_);
}

void Coordinator::prepare_room(const std::vector<BlobRef>& blobs, const JobPriority& priority) {
  HeldBlobs held(blobs_);  // Else those that are here would make the room.
  std::uint64_t bytes = 0;
  for (const BlobRef& blob : blobs) {
    bytes += held.hold({&blob, 1}) ? 0 : blob.bytes;
  }
  try {
    take_room(bytes);
    give_room_back(bytes);
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kUnavailable) {
      throw;
    }
    handle([&](TimePoint now) {
      return scheduler_.newcomer_found_no_room(blobs, priority.level, now);
    });
  }
}

void Coordinator::check_size(const std::vector<BlobRef>& blobs) const {
  std::uint64_t bytes = 0;
  for (const BlobRef& blob : blobs) {
    bytes += std::min(blob.bytes, UINT64_MAX - bytes);
  }
  if (bytes > options_.blob_bytes_max) {
    throw invalid_input("the shards and initial weights of the job have " + std::to_string(bytes) +
                        " bytes; the coordinator keeps at most " +
                        std::to_string(options_.blob_bytes_max) + " (its --cache-bytes)");
  }
}

void Coordinator::check_room_for_a_job(const JobSpecification& specification) const {
  // There may be more than that: it may have been lowered at the last start.
  if (const std::size_t jobs = scheduler_.jobs().all().size() - scheduler_.jobs().ended().size();
      jobs >= options_.jobs_max) {
    throw Error(ErrorCode::kUnavailable,
                "the coordinator takes no more jobs: " + std::to_string(jobs) +
                    " have not ended, and its --max-jobs is " + std::to_string(options_.jobs_max));
  }
  std::set<BlobRef> models;  // Prediction jobs share them.
  const auto more_bytes = [&](const JobSpecification& job) -> std::uint64_t {
    if (const PredictionPlan* const plan = job.prediction()) {
      return models.insert(plan->model.file).second ? plan->model.file.bytes : 0;
    }
    return bytes_of_rounds(job, 1);
  };
  std::uint64_t held = 0;
  for (const std::string& id : scheduler_.jobs().all()) {
    const Job& job = job_at(id);
    held += has_ended(job.state) ? 0 : more_bytes(*job.specification);
  }
  const std::uint64_t room = std::max(options_.blob_bytes_max, kRoomForWeightsMin);
  // A job alone is taken whatever its size, since no waiting would help it.
  if (const std::uint64_t more = more_bytes(specification);
      held > 0 && more > room - std::min(held, room)) {
    throw Error(ErrorCode::kUnavailable,
                "the coordinator has no room for the weights of the job, " + std::to_string(more) +
                    " bytes: jobs that have not ended take " + std::to_string(held) + " of " +
                    std::to_string(room) + "; let some end, or raise its --cache-bytes");
  }
}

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

Blob Coordinator::get_blob(const BlobRef& ref) {
  if (const std::optional<Blob> blob = blobs_.find(ref.digest); blob && blob->ref == ref) {
    return *blob;
  }
  if (std::optional<Blob> file = model_keeper_.file(ref)) {
    return *std::move(file);
  }
  const std::string owner = job_with_result(ref);
  const std::optional<Blob> weights = owner.empty() ? store_.blob(ref) : store_.weights(owner);
  if (!weights || weights->ref != ref) {
    throw Error(ErrorCode::kNotFound,
                "the blob " + ref.digest.hex() + " is not (or no longer) here");
  }
  return *weights;
}

bool Coordinator::is_result(const BlobRef& ref) {
  return model_keeper_.has_file(ref) || !job_with_result(ref).empty();
}

void Coordinator::note_taken(const BlobRef& ref) {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> owners;
  for (const std::string& id : scheduler_.jobs().all()) {
    const Job& job = job_at(id);
    const TrainingWork* const training = training_of(job);
    if (training != nullptr && has_ended(job.state) && training->durable().result().ref == ref) {
      owners.push_back(id);
    }
  }
  if (owners.size() == 1) {  // Of several, who knows whose it was?
    spend(owners.front());
  }
}

void Coordinator::note_taken(const std::string& job) {
  const std::lock_guard lock(mutex_);
  spend(job);
}

void Coordinator::spend(const std::string& job) {
  if (scheduler_.result_taken(job)) {
    journal_.add(0, ResultTaken{job});
  }
}

std::string Coordinator::job_with_result(const BlobRef& ref) {
  const std::lock_guard lock(mutex_);
  const std::vector<std::string>& all = scheduler_.jobs().all();
  const auto found = std::find_if(all.rbegin(), all.rend(), [&](const std::string& id) {
    const TrainingWork* const training = training_of(job_at(id));
    return training != nullptr && training->durable().result().ref == ref;
  });
  return found == all.rend() ? "" : *found;
}

}  // namespace gradmill::coordinator
