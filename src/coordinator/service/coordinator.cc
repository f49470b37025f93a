#include "coordinator/service/coordinator.h"

#include <utility>

#include "base/error.h"
#include "wire/description.h"

namespace gradmill::coordinator {
namespace {

using Clock = std::chrono::steady_clock;

// The memory for decoded validation rows of all jobs.
constexpr std::uint64_t kValidationCacheBytes = std::uint64_t{128} << 20U;

SchedulerOptions scheduler_options(const CoordinatorOptions& options, const StoredState& state) {
  SchedulerOptions all = options.scheduler;
  all.epoch = state.epoch;
  all.scheduling = state.scheduling;
  return all;
}

}  // namespace

Coordinator::Coordinator(const CoordinatorOptions& options,
                         std::unique_ptr<Policy> policy,
                         const std::vector<Address>& nodes,
                         NodeLinkFactory make_link,
                         JobStore& store,
                         StoredState state)
    : options_(options),
      store_(store),
      stored_(std::move(state)),
      blobs_(store, options.cache),
      model_keeper_(blobs_),
      models_(model_keeper_,
              blobs_,
              [this](const CallMade& call, const auto& edit, const auto& again) {
                change_models(call, edit, again);
              }),
      collector_(store),
      journal_(store, hooks_of_journal()),
      scheduler_(scheduler_options(options, stored_),
                 std::move(policy),
                 [this](Actions actions) { enact(std::move(actions)); }),
      calls_(scheduler_, journal_, stored_.calls),
      notes_(journal_, stored_.epoch),
      sessions_(scheduler_, *this, std::move(make_link), options.heartbeat_interval),
      work_(kValidationCacheBytes, model_keeper_, hooks_of_work()),
      submissions_(scheduler_, calls_, blobs_, model_keeper_, options.jobs_max),
      jobs_(scheduler_, calls_, store, models_, job_recorders_),
      results_(scheduler_, journal_, blobs_, model_keeper_),
      removal_(scheduler_, calls_, store, collector_, job_recorders_, options.scheduler.retention),
      membership_(scheduler_, calls_, sessions_, stored_.coordinator) {
  std::vector<StoredNode> members;
  members.reserve(nodes.size() + stored_.nodes.size());
  for (const Address& address : nodes) {
    members.push_back({address, NodeSource::kListed});
  }
  members.insert(members.end(), stored_.nodes.begin(), stored_.nodes.end());
  stored_.nodes = std::move(members);
  model_keeper_.restore(std::move(stored_.models), std::move(stored_.aliases));
}

// NOLINTNEXTLINE(bugprone-exception-escape): a throw from stop() would be a bug and ends us
Coordinator::~Coordinator() { stop(); }

void Coordinator::start() {
  journal_.start();
  restore();
  clock_ = std::thread([this] { keep_time(); });
  work_.start();
  collector_.start();
}

ServerWork::Hooks Coordinator::hooks_of_work() {
  return {
      .is_needless =
          [this](const std::string& job, std::size_t (TrainingWork::*stale)() const) {
            const std::unique_lock lock = scheduler_.lock();
            return (training_of(scheduler_.job_at(job))->*stale)() > 0;
          },
      .answer =
          [this](const std::string& job, WorkNews answer) {
            scheduler_.handle(
                [&](TimePoint now) { return scheduler_->tell(job, std::move(answer), now); });
          },
      .version_made =
          [this](const std::string& job) {
            scheduler_.handle([&](TimePoint now) { return scheduler_->version_made(job, now); });
          },
      .drop_unwanted_version =
          [this](const std::string& job) {
            const std::unique_lock lock = scheduler_.lock();
            const bool is_unwanted = scheduler_.job_at(job).is_version_unwanted();
            if (is_unwanted && !scheduler_.is_stopping()) {
              scheduler_.handle_locked(
                  [&](TimePoint now) { return scheduler_->version_dropped(job, now); });
            }
            return is_unwanted;
          },
      .load_input = [this](const std::string& job,
                           const BlobRef& ref) { return load_input(job, ref); }};
}

Journal::Hooks Coordinator::hooks_of_journal() {
  return {.complete = [this](std::vector<Record>& batch) { model_keeper_.complete(batch); },
          .saved = [this](std::uint64_t ticket) { saved(ticket); },
          .committed =
              [this](std::span<const Record> records) {
                models_.on_commit(records);
                collector_.on_commit(records);
              },
          // Garbage may be what fills the disk.
          .failed = [this] { collector_.request(); }};
}

void Coordinator::restore() {
  for (const StoredJob& job : stored_.jobs) {
    if (has_ended(job.state) && job.statistics) {
      job_recorders_.restore(job.job, *job.statistics);
    }
  }
  StoredState state = std::exchange(stored_, {});
  scheduler_.handle(
      [&](TimePoint now) { return scheduler_->restore(std::move(state.jobs), state.nodes, now); });
}

void Coordinator::stop() {
  if (!scheduler_.stop()) {
    return;
  }
  if (clock_.joinable()) {
    clock_.join();
  }
  work_.stop();
  journal_.stop();
  {
    const std::unique_lock lock = scheduler_.lock();
    calls_.close();
  }
  sessions_.stop();
  collector_.stop();
}

void Coordinator::keep_time() {
  std::unique_lock lock = scheduler_.lock();
  while (!scheduler_.is_stopping()) {
    scheduler_.tick(
        lock,
        [this](TimePoint now) { sessions_.watch_again(now); },
        [this] { sessions_.tell_of_changed_nodes(); });
    sessions_.stop_retired(lock);
  }
}

void Coordinator::saved(std::uint64_t ticket) {
  model_keeper_.publish();
  const std::unique_lock lock = scheduler_.lock();
  if (scheduler_.is_stopping()) {
    // Nothing is begun any more, but those who wait learn what is durable.
    static_cast<void>(scheduler_->saved(ticket, scheduler_.time_now()));
    scheduler_.tell_of_change();
  } else {
    scheduler_.handle_locked([&](TimePoint now) { return scheduler_->saved(ticket, now); });
  }
}

void Coordinator::change_models(const CallMade& call,
                                const ModelService::Edit& edit,
                                const ModelService::Again& again) {
  const std::optional<std::int64_t> made_ms =
      calls_.transact(call, Journal::IfBlocked::kRefuse, [&] {
        return Journal::Transaction{model_keeper_.stage(edit), [this] { model_keeper_.publish(); }};
      });
  if (made_ms && again) {
    again(*model_keeper_.registry(), *made_ms);
  }
}

void Coordinator::set_scheduling(SchedulingMode mode, const std::string& call) {
  std::unique_lock lock = scheduler_.lock_running();
  if (!calls_.made(call)) {
    if (mode != scheduler_->job_nodes().mode()) {
      calls_.check_store();
    }
    calls_.ask(call, [&](TimePoint now) { return scheduler_->set_scheduling(mode, now); });
  }
  calls_.await_durable(lock, "");
  calls_.count_as_made(call);
}

SchedulingMode Coordinator::scheduling() {
  const std::unique_lock lock = scheduler_.lock();
  return scheduler_->job_nodes().mode();
}

void Coordinator::set_policy(std::string_view name) {
  std::unique_ptr<Policy> policy = make_policy(name, options_.scheduler.seed);
  const std::unique_lock lock = scheduler_.lock_running();
  scheduler_->set_policy(std::move(policy));
  scheduler_.wake_clock();  // The clock lets it place the tasks that wait.
}

std::uint64_t Coordinator::store_bytes() {
  try {
    calls_.check_store();  // Avoids waiting for a timeout.
    return store_bytes_ = store_.bytes();
  } catch (const Error&) {
    return store_bytes_;
  }
}

wire::CoordinatorStatus Coordinator::status() {
  wire::CoordinatorStatus status;
  status.version = GRADMILL_VERSION;
  status.folder_bytes = static_cast<std::int64_t>(store_bytes());
  for (const auto& [value, word] : wire::words_of("JobState")) {
    status.jobs[word] = 0;
  }
  for (const auto& [value, word] : wire::words_of("NodeState")) {
    status.nodes[word] = 0;
  }
  const std::unique_lock lock = scheduler_.lock();
  status.uptime_seconds = std::chrono::duration<double>(Clock::now() - started_at_).count();
  status.policy = scheduler_->policy();
  status.epoch = static_cast<std::int64_t>(scheduler_->epoch());
  for (const std::string& id : scheduler_->jobs().all()) {
    ++status.jobs[std::string(name_of(scheduler_.job_at(id).state))];
  }
  for (NodeId id = 0; id < scheduler_->nodes().size(); ++id) {
    const Node& node = scheduler_->nodes().at(id);
    status.nodes[std::string(name_of(node.state))] +=
        scheduler_->nodes().is_counted_name(id) ? 1 : 0;
  }
  return status;
}

}  // namespace gradmill::coordinator
