#include "simulation/monitor.h"

#include <algorithm>
#include <utility>

#include "base/buckets.h"
#include "job/ensemble/saved_fit.h"
#include "simulation/world.h"

namespace gradmill::simulation {
namespace {

/// Checks that an attempt of a fit does not repeat work that is durable.
void check_fit_resumes(const job::DurableState& durable,
                       const TaskRequest& request,
                       const BlobLoader& load) {
  const TaskInput& input = request.input;
  const SharedBytes message = load_blob(input.weights, load).bytes;
  const ml::FitSpec spec = ml::decode_fit_request(*message).spec;
  for (const auto& [fit, entry] : durable.entries) {
    const std::string_view saved = *load_blob(entry.blobs.front(), load).bytes;
    if (ml::decode_fit_request(saved).spec == spec) {
      require(!job::SavedFit::restore(entry).report, "fitted_once", describe(request.id));
      require(input.is_resumable() ? input.checkpoint.has_value() : message->starts_with(saved),
              "fit_resumes",
              describe(request.id));
    }
  }
}

}  // namespace

std::string describe(const TaskId& task) {
  return fmt::format("{} task {}.{} attempt {:x}", task.job, task.step, task.index, task.attempt);
}

void Monitor::started(const coordinator::Scheduler& scheduler,
                      const coordinator::StartAttempt& start,
                      std::size_t occupied,
                      const BlobLoader& load,
                      TimePoint now) {
  const std::string task = describe(start.request.id);
  const coordinator::Node& node = scheduler.node(start.node);
  const coordinator::Job* const job = scheduler.find(start.request.id.job);
  require(attempts_.insert(start.request.id).second, "unique_attempt_ids", task);
  require(job != nullptr && job->state != JobState::kPaused && !has_ended(job->state),
          "only_active_jobs_run",
          task);
  require(node.state == NodeState::kAlive && !node.removed && !node.duplicate_of,
          "only_live_nodes_work",
          task);
  require(node.consecutive_faults == 0 || now >= node.open_until, "circuit_breaker", task);
  require(occupied <= node.hello.slots, "slot_limit", task);
  require(allows_node(job->options.nodes, node.hello.name, node.address), "node_filter", task);
  if (start.request.input.learner) {
    check_fit_resumes(job->durable, start.request, load);
  }
  if (const SourcePlan* const source = job->definition.specification->source()) {
    require(!job->durable.outputs.contains(job::output_key(start.request.id.key())),
            source->backbone ? "embedded_once" : "partition_read_once",
            task);
    require(!source->backbone || node.hello.runtime == source->runtime, "single_runtime", task);
  }
}

void Monitor::admitted(const std::string& incarnation, std::uint64_t epoch, TimePoint now) {
  const auto [last_epoch, then] = std::exchange(last_admitted_[incarnation], {epoch, now});
  require(epoch >= last_epoch || now - then >= 3s, "fencing", incarnation);
}

void Monitor::ended(const TaskId& task, coordinator::AttemptStatus status) {
  if (status == coordinator::AttemptStatus::kNodeError ||
      status == coordinator::AttemptStatus::kInvalidResult) {
    ++failures_[task.job][task.key()];
  }
}

void Monitor::stored(const coordinator::Record& record) {
  if (const auto* committed = std::get_if<coordinator::JobCommitted>(&record)) {
    oracles_.at(committed->job).check(committed->commit);
  } else if (const auto* change = std::get_if<coordinator::StateChanged>(&record)) {
    oracles_.at(change->job).check(*change);
    require(change->state != JobState::kFailed || is_justified(*change),
            "justified_failure",
            change->job + ": " + change->end.message);
  }
}

// Jobs wait for absent nodes, and no node refuses for a minute, so no_capacity is never justified.
bool Monitor::is_justified(const coordinator::StateChanged& failure) {
  constexpr int kRetryBudget = 4;
  const std::string& reason = failure.end.reason;
  if (reason == "shard_failed") {
    const auto& tasks = failures_[failure.job];
    return std::any_of(
        tasks.begin(), tasks.end(), [](const auto& task) { return task.second >= kRetryBudget; });
  }
  return reason == "injected" || reason == "diverged" || reason == kInvalidInputReason ||
         (reason == "poison_shard" && crashes_ >= kRetryBudget);
}

void Monitor::check_progress(const coordinator::Scheduler& scheduler,
                             std::map<coordinator::JobNumber, double>& shown) {
  for (const coordinator::Job* job : scheduler.jobs()) {
    const JobProgress progress = job->progress();
    require(progress.fraction <= 1 && progress.done <= progress.total &&
                (progress.fraction == 1) == (job->state == JobState::kSucceeded),
            "progress_bounded",
            job->id);
    require(std::exchange(shown[job->number], progress.fraction) <= progress.fraction,
            "progress_monotonic",
            job->id);
    require(!progress.seconds_left || (job->state == JobState::kRunning && !job->changing_state &&
                                       progress.fraction > 0 && *progress.seconds_left > 0),
            "estimate_needs_evidence",
            job->id);
  }
}

void Monitor::check_views(const coordinator::Scheduler& scheduler,
                          const Store& store,
                          std::size_t running_jobs_max) {
  scheduler.check_invariants();
  const coordinator::StoredJob unsaved;
  std::map<std::int32_t, std::size_t> running;
  for (const coordinator::Job* job : scheduler.jobs()) {
    const auto found = store.jobs.find(job->id);
    const coordinator::StoredJob& stored = found == store.jobs.end() ? unsaved : found->second;
    const bool is_at_rest =
        (has_ended(job->state) || job->state == JobState::kPaused) && !job->changing_state;
    require(job->durable.summary.round <= stored.durable.summary.round &&
                job->durable.summary.rows_done <= stored.durable.summary.rows_done &&
                job->durable.summary.items_done <= stored.durable.summary.items_done &&
                (!is_at_rest || job->state == stored.state),
            "durable_before_visible",
            job->id);
    require(stored.state != JobState::kPaused || job->state == stored.state || job->changing_state,
            "pause_persists",
            job->id);
    if (job->state == JobState::kRunning && !job->changing_state) {
      require(
          ++running[job->options.priority.level] <= running_jobs_max, "admission_limit", job->id);
    }
  }
}

}  // namespace gradmill::simulation
