#include "coordinator/service/coordinator.h"

#include <utility>

#include "base/error.h"
#include "job/execution/kinds.h"
#include "pipeline/preparer.h"
#include "wire/description.h"

namespace gradmill::coordinator {
namespace {

using Clock = std::chrono::steady_clock;

// The memory for decoded validation rows of all jobs.
constexpr std::uint64_t kValidationCacheBytes = std::uint64_t{128} << 20U;

SchedulerOptions scheduler_options(const CoordinatorOptions& options,
                                   const StoredState& state,
                                   const DurableRegistry& models) {
  SchedulerOptions all = options.scheduler;
  all.epoch = state.epoch;
  all.scheduling = state.scheduling;
  all.has_version = [&models](
                        const std::string& model, const std::string& job, std::int64_t ended_ms) {
    return !models.registered(model, job, ended_ms).empty();
  };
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
      buckets_(std::make_shared<AllowedBuckets>(options.bucket_rules, options.buckets)),
      validation_cache_(kValidationCacheBytes),
      durable_registry_(blobs_),
      models_(durable_registry_,
              blobs_,
              [this](const CallMade& call, const auto& edit, const auto& on_retry) {
                change_models(call, edit, on_retry);
              }),
      collector_(store),
      journal_(store, journal_hooks()),
      scheduler_(scheduler_options(options, stored_, durable_registry_),
                 std::move(policy),
                 kind_factory(),
                 [this](Actions actions) { perform_all(std::move(actions)); }),
      calls_(scheduler_, journal_, stored_.calls),
      notes_(journal_, stored_.epoch),
      sessions_(scheduler_, *this, std::move(make_link), options.heartbeat_interval),
      computations_(scheduler_,
                    input_loader(),
                    std::bind_front(&BlobRepository::store_input, &blobs_),
                    *buckets_),
      submissions_(scheduler_,
                   calls_,
                   blobs_,
                   *buckets_,
                   durable_registry_,
                   {.unfinished = options.jobs_max, .unfetched = options.unfetched_max}),
      jobs_(scheduler_, calls_, computations_, blobs_, models_, job_recorders_),
      results_(scheduler_, journal_, store, blobs_, durable_registry_),
      removal_(scheduler_, calls_, store, collector_, job_recorders_, options.scheduler.retention),
      membership_(scheduler_, calls_, sessions_, stored_.coordinator, durable_registry_) {
  std::vector<StoredNode> members;
  members.reserve(nodes.size() + stored_.nodes.size());
  for (const Address& address : nodes) {
    members.push_back({address, NodeSource::kListed});
  }
  members.insert(members.end(), stored_.nodes.begin(), stored_.nodes.end());
  stored_.nodes = std::move(members);
  durable_registry_.restore(std::move(stored_.models), std::move(stored_.aliases));
}

// NOLINTNEXTLINE(bugprone-exception-escape): stop() throws only because of a bug
Coordinator::~Coordinator() { stop(); }

void Coordinator::start() {
  journal_.start();
  restore();
  clock_ = std::thread([this] { run_clock(); });
  collector_.start();
}

job::BlobLoader Coordinator::input_loader() {
  return [this](const BlobRef& ref) { return blobs_.load_input(ref); };
}

KindFactory Coordinator::kind_factory() {
  const auto preparer =
      pipeline::make_preparer(options_.embedding_cache,
                              std::bind_front(&BlobRepository::store_input, &blobs_),
                              std::make_shared<CachingBuckets>(*buckets_, blobs_.cache()));
  return [this, preparer](const job::Definition& definition, const job::DurableState& state) {
    return job::make_kind(
        definition,
        state,
        {.validate = job::make_validator(definition, input_loader(), validation_cache_),
         .preparer = preparer,
         .has_direct_transfers = object_stores().store != nullptr});
  };
}

Journal::Hooks Coordinator::journal_hooks() {
  return {.complete = [this](std::vector<Record>& batch) { durable_registry_.complete(batch); },
          .discarded = [this] { durable_registry_.discard(); },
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
      job_recorders_.restore(job.id, *job.statistics);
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
  computations_.stop();
  journal_.stop();
  {
    const std::unique_lock lock = scheduler_.lock();
    calls_.close();
  }
  sessions_.stop();
  collector_.stop();
}

void Coordinator::run_clock() {
  std::unique_lock lock = scheduler_.lock();
  while (!scheduler_.is_stopping()) {
    sessions_.watch_again(Clock::now());
    scheduler_.tick(lock);
    sessions_.stop_retired(lock);
  }
}

void Coordinator::saved(std::uint64_t ticket) {
  durable_registry_.publish();
  const std::unique_lock lock = scheduler_.lock();
  scheduler_.handle_locked([&](TimePoint now) {
    Actions actions = scheduler_->saved(ticket, now);
    if (scheduler_.is_stopping()) {
      actions.clear();  // No new work starts, but waiting clients still learn what is durable.
    }
    return actions;
  });
}

void Coordinator::change_models(const CallMade& call,
                                const ModelService::Edit& edit,
                                const ModelService::OnRetry& on_retry) {
  const std::optional<std::int64_t> made_ms =
      calls_.transact(call, Journal::IfBlocked::kRefuse, [&] {
        return Journal::Transaction{durable_registry_.stage(edit),
                                    [this] { durable_registry_.publish(); }};
      });
  if (made_ms && on_retry) {
    on_retry(*durable_registry_.registry(), *made_ms);
  }
}

void Coordinator::set_scheduling(SchedulingMode mode, const std::string& call) {
  std::unique_lock lock = scheduler_.lock_running();
  if (!calls_.accepted_at(call)) {
    if (mode != scheduler_->scheduling()) {
      calls_.check_store();
    }
    calls_.apply(call, [&](TimePoint now) { return scheduler_->set_scheduling(mode, now); });
  }
  calls_.await_durable(lock, "");
}

SchedulingMode Coordinator::scheduling() {
  const std::unique_lock lock = scheduler_.lock();
  return scheduler_->scheduling();
}

void Coordinator::set_policy(std::string_view name) {
  std::unique_ptr<Policy> policy = make_policy(name, options_.scheduler.seed);
  const std::unique_lock lock = scheduler_.lock_running();
  scheduler_->set_policy(std::move(policy));
  scheduler_.wake_clock();  // The tick places the waiting tasks.
}

void Coordinator::report_space(wire::CoordinatorStatus& status) {
  try {
    // Avoids waiting for a timeout. A store that is only full can still be read.
    if (const auto failure = journal_.failure();
        !failure || failure->code() != ErrorCode::kUnavailable) {
      store_bytes_ = store_.bytes();
      status.space = store_.space();
    }
  } catch (const Error&) {  // The rest of the status is still useful.
  }
  status.stored_bytes = static_cast<std::int64_t>(store_bytes_);
}

StoreHealth Coordinator::store_health() {
  StoreHealth health = store_.health();
  if (const std::optional<DiskSpace> space = disk_space(options_.cache.directory)) {
    health.disks["cache"] = *space;
  }
  return health;
}

wire::CoordinatorStatus Coordinator::status() {
  wire::CoordinatorStatus status;
  status.version = GRADMILL_VERSION;
  report_space(status);
  for (const auto& [value, word] : wire::enumerator_names("JobState")) {
    status.jobs[word] = 0;
  }
  for (const auto& [value, word] : wire::enumerator_names("NodeState")) {
    status.nodes[word] = 0;
  }
  const std::unique_lock lock = scheduler_.lock();
  status.uptime_seconds = to_seconds(Clock::now() - started_at_);
  status.policy = scheduler_->policy();
  status.epoch = static_cast<std::int64_t>(scheduler_->epoch());
  for (const Job* const job : scheduler_->jobs()) {
    ++status.jobs[std::string(name_of(job->state))];
  }
  for (const Node* const node : scheduler_->nodes()) {
    if (!node->duplicate_of && !node->foreign) {
      ++status.nodes[std::string(name_of(node->state))];
    }
  }
  return status;
}

}  // namespace gradmill::coordinator
