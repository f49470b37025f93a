#include "replay.h"

#include "job/assembly.h"
#include "ml/learner.h"
#include "pipeline/preparer.h"

namespace gradmill::bench {

using coordinator::AttemptOutcome;
using coordinator::AttemptStatus;

Replay::Replay(MeasuredJob& job, const ClusterModel& cluster)
    : job_(job),
      cluster_(cluster),
      load_(std::bind_front(&MeasuredJob::load, &job)),
      scheduler_({},
                 coordinator::make_policy("load-balancing", 1),
                 [this](const job::Definition& definition, const job::DurableState& state) {
                   const auto preparer = pipeline::make_preparer({""}, [this](const Blob& blob) {
                     store(blob);
                     return nullptr;
                   });
                   return job::make_kind(definition, state, {.preparer = preparer});
                 }) {
  for (std::uint32_t node = 0; node < cluster.nodes; ++node) {
    handle([&](TimePoint now) {
      return scheduler_.add_node({fmt::format("node{}", node), 1}, NodeSource::kListed, now);
    });
  }
  handle([&](TimePoint now) { return scheduler_.restore({}, {}, now); });
  coordinator::JobAdded added = {"replay", job.definition()};
  added.initial = job::initial_commit(added.definition, load_);
  handle([&](TimePoint now) { return scheduler_.submit(added, now); });
}

void Replay::handle(const std::function<coordinator::Actions(TimePoint)>& event) {
  coordinator::Actions actions;
  cores_.use(cpu_seconds([&] { actions = event(world_.now()); }), [] {});
  for (const coordinator::Action& action : actions) {
    std::visit([this](const auto& alternative) { this->perform(alternative); }, action);
  }
  const std::optional<TimePoint> wakeup = scheduler_.wakeup(world_.now());
  if (std::exchange(wakeup_, wakeup) != wakeup && wakeup) {
    world_.at(*wakeup, [this, wakeup] {
      if (wakeup == wakeup_) {
        handle([&](TimePoint now) { return scheduler_.tick(now); });
      }
    });
  }
}

void Replay::perform(const coordinator::WatchNode& watch) {
  world_.after({}, [this, watch] {
    const Heartbeat beat = {{watch.address.host, ml::arithmetic_id(), cluster_.slots}};
    handle([&](TimePoint now) { return scheduler_.heartbeat(watch.node, beat, now); });
    world_.after(std::chrono::seconds(1), [this, watch] { perform(watch); });
  });
}

void Replay::perform(const coordinator::StartAttempt& start) {
  const TaskId id = start.request.id;
  TaskInput input = start.request.input;
  if (start.task->prepare) {
    start.task->prepare(input, load_);
  }
  if (input.has_shard() && result_.preparation_seconds == 0) {
    result_.preparation_seconds = to_seconds(world_.now() - submitted_at_);
  }
  attempts_[id] = {start, job_.measure(id.key(), input), world_.now()};
  double bytes = 0;
  double delay = cluster_.round_trip_seconds;
  for (const BlobRef& blob : blobs_of(input)) {
    if (!nodes_[start.node].blobs.touch(blob)) {
      bytes += static_cast<double>(blob.bytes);
      delay += cluster_.round_trip_seconds;
      result_.sent_bytes += blob.bytes;
      result_.shard_bytes += blob == input.shard ? blob.bytes : 0;
    }
  }
  delay += bytes * cluster_.receive_seconds_per_byte;
  outbound_.share(bytes * cluster_.link_seconds_per_byte, [this, id, delay] {
    world_.after(duration_of(delay), [this, id] { run_task(id); });
  });
}

void Replay::run_task(const TaskId& id) {
  Attempt& attempt = attempts_.at(id);
  if (attempt.is_cancelled) {
    return end_attempt(id, {AttemptStatus::kCancelled});
  }
  attempt.has_inputs = true;
  MeasuredTask& task = attempt.task;
  const coordinator::NodeId node = attempt.start.node;
  if (task.decoded_shard != BlobRef{} && !nodes_[node].decoded_shards.touch(task.decoded_shard)) {
    task.seconds += task.decoding_seconds;
  }
  world_.after(duration_of(task.seconds), [this, id] { return_output(id); });
  handle([&](TimePoint now) { return scheduler_.attempt_running(node, id, {}, now); });
}

void Replay::return_output(const TaskId& id) {
  if (!attempts_.contains(id)) {
    return;
  }
  const Attempt& attempt = attempts_.at(id);
  if (attempt.task.run.state == TaskState::kDiverged) {
    return end_attempt(id, {AttemptStatus::kDiverged});
  }
  AttemptOutcome outcome = {.result = attempt.task.run.result};
  const BlobRef output = outcome.result.output.ref;
  if (output.bytes > kInlineBytesMax) {
    nodes_[attempt.start.node].blobs.touch(output);
  }
  result_.received_bytes += output.bytes;
  const auto bytes = static_cast<double>(output.bytes);
  double seconds = cpu_seconds([&] {
    outcome.message = job::check_result(*attempt.start.task, TaskState::kDone, outcome.result);
  });
  simulation::require(outcome.message.empty(), "valid_result", outcome.message);
  seconds += bytes * cluster_.receive_seconds_per_byte;
  inbound_.share(bytes * cluster_.link_seconds_per_byte, [this, id, outcome, seconds] {
    cores_.use(seconds, [this, id, outcome] { end_attempt(id, outcome); });
  });
}

void Replay::end_attempt(const TaskId& id, const AttemptOutcome& outcome) {
  const auto found = attempts_.extract(id);
  if (!found) {
    return;
  }
  const Attempt& attempt = found.mapped();
  if (outcome.status == AttemptStatus::kDone) {
    ++result_.tasks;
    result_.compute_seconds += attempt.task.seconds;
    result_.transfer_seconds +=
        to_seconds(world_.now() - attempt.started_at) - attempt.task.seconds;
    job_.release(attempt.task, this);
  }
  handle([&](TimePoint now) {
    return scheduler_.attempt_ended(attempt.start.node, id, outcome, now);
  });
}

// As on a real cluster, an upload is not interrupted.
void Replay::perform(const coordinator::CancelAttempt& cancel) {
  Attempt& attempt = attempts_.at(cancel.task);
  attempt.is_cancelled = true;
  if (attempt.has_inputs) {
    world_.after(duration_of(cluster_.round_trip_seconds),
                 [this, cancel] { end_attempt(cancel.task, {AttemptStatus::kCancelled}); });
  }
}

void Replay::perform(const coordinator::Compute& compute) {
  job::Continuation next;
  const double seconds = cpu_seconds([&] { next = compute.computation.run(load_, {}); });
  const auto run = [this, seconds, next, id = compute.run] {
    cores_.use(seconds, [this, next, id] {
      handle([&](TimePoint now) { return scheduler_.computed(id, next, now); });
    });
  };
  if (unwritten_bytes_ > 0) {
    write(run);
  } else {
    run();
  }
}

void Replay::store(const Blob& blob) {
  job_.store(blob);
  if (stored_.insert(blob.ref).second) {
    unwritten_bytes_ += static_cast<double>(blob.ref.bytes);
  }
}

void Replay::write(World::Event done) {
  const double bytes = std::exchange(unwritten_bytes_, 0);
  disk_.use(cluster_.commit_seconds + bytes * cluster_.store_seconds_per_byte, std::move(done));
}

void Replay::perform(const coordinator::Save& save) {
  if (const auto* const change = std::get_if<coordinator::JobCommitted>(&save.record)) {
    for (const auto& [key, output] : change->commit.outputs) {
      store(output);
    }
    for (const auto& [key, entry] : change->commit.entries) {
      for (const Blob& blob : entry.value_or(job::Entry{}).blobs) {
        unwritten_bytes_ += static_cast<double>(blob.ref.bytes);
      }
    }
  }
  write([this, ticket = save.ticket] {
    handle([&](TimePoint now) { return scheduler_.saved(ticket, now); });
  });
}

void Replay::perform(const coordinator::Finalize& finalize) {
  const coordinator::Job& job = *scheduler_.find(finalize.job);
  job::Commit last;
  const double seconds = cpu_seconds([&] {
    const job::AssembledModel model =
        job::assemble_model({"", job.definition, job.durable, job.rounds}, load_);
    const SharedBytes file = formats::encode_model_file(model.file);
    result_.model = file;
    last = job::model_commit(job.durable.summary, model, {{sha256(*file), file->size()}, file});
  });
  cores_.use(seconds, [this, finalize, last] {
    handle([&](TimePoint now) { return scheduler_.finalized(finalize.job, now, last); });
  });
}

void Replay::perform(const coordinator::JobEnded& ended) {
  const coordinator::Job& job = *scheduler_.find(ended.job);
  simulation::require(job.state == JobState::kSucceeded, "job_succeeds", job.end.message);
  result_.parameters_sha256 = job.durable.summary.parameters.value().hex();
  result_.seconds = to_seconds(world_.now() - submitted_at_);
  result_.coordinator_seconds = cores_.busy_seconds();
}

}  // namespace gradmill::bench
