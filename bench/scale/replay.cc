#include "replay.h"

#include <nlohmann/json.hpp>

#include "base/buckets.h"
#include "coordinator/service/task_transfers.h"
#include "job/assembly.h"
#include "ml/ensemble/learner.h"
#include "pipeline/preparer.h"
#include "protocol/file_name.h"

namespace gradmill::bench {

using coordinator::AttemptOutcome;
using coordinator::AttemptStatus;

namespace {

constexpr std::size_t kConcurrentRequests = 16;
constexpr std::uint64_t kDatabaseBytesMax = 256 << 10;  // Smaller blobs are not objects.

Activity in_order(std::vector<Activity> activities) {
  return std::bind_front(run_activities, std::move(activities), 1);
}

Activity overlapped(std::vector<Activity> activities) {
  return std::bind_front(run_activities, std::move(activities), kConcurrentRequests);
}

/// Estimates the size of a call that starts a task, or that lists the URLs of its blobs.
std::uint64_t request_bytes(const TaskInput& input) {
  constexpr std::uint64_t kBytesPerBlob = 300;
  return (input.learner != nullptr ? input.learner->settings().dump().size() : 0) +
         kBytesPerBlob * blobs_of(input).size();
}

}  // namespace

Replay::Replay(MeasuredJob& job, const ClusterModel& cluster)
    : job_(job),
      cluster_(cluster),
      load_(std::bind_front(&Replay::load, this)),
      scheduler_({},
                 coordinator::make_policy("load-balancing", 1),
                 [this](const job::Definition& definition, const job::DurableState& state) {
                   const auto preparer = pipeline::make_preparer({""}, [this](const Blob& blob) {
                     store(blob);
                     return nullptr;
                   });
                   return job::make_kind(
                       definition, state, {.preparer = preparer, .has_direct_transfers = has_s3()});
                 }) {
  while (store_servers_.size() < cluster.store_servers) {
    store_servers_.push_back(network_.add_machine(cluster.store_link_seconds_per_byte));
  }
  for (std::uint32_t node = 0; node < cluster.nodes; ++node) {
    nodes_[node].machine = network_.add_machine(cluster.link_seconds_per_byte);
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

Activity Replay::wait(double seconds) {
  return [this, seconds](const World::Event& done) { world_.after(duration_of(seconds), done); };
}

Activity Replay::send(Network::Machine from, Network::Machine to, std::uint64_t bytes) {
  return std::bind_front(&Network::send, &network_, from, to, bytes);
}

Activity Replay::request(Network::Machine client,
                         bool is_upload,
                         const BlobRef& object,
                         std::uint64_t offset,
                         std::uint64_t bytes) {
  std::vector<Activity> steps = {wait(cluster_.store_request_seconds)};
  for (const std::uint64_t end = offset + bytes; offset < end;) {
    const std::uint64_t chunk = offset / kFileChunkBytesMax;
    const std::uint64_t size = std::min(end, (chunk + 1) * kFileChunkBytesMax) - offset;
    const Network::Machine server =
        store_servers_[std::hash<std::string>()(object.digest.hex() + std::to_string(chunk)) %
                       store_servers_.size()];
    steps.push_back(is_upload ? send(client, server, size) : send(server, client, size));
    offset += size;
  }
  return in_order(std::move(steps));
}

Activity Replay::once(Node& node, const BlobRef& blob, Activity transfer) {
  return [this, &node, blob, transfer](const World::Event& done) {
    if (node.blobs.contains(blob)) {
      return done();
    }
    if (node.arriving[blob].push_back(done); node.arriving[blob].size() == 1) {
      shard_transfers_ += shards_.count(blob);
      in_order(
          {transfer, wait(static_cast<double>(blob.bytes) * cluster_.receive_seconds_per_byte)})(
          [&node, blob] {
            node.blobs.touch(blob);
            for (const auto waiting = node.arriving.extract(blob);
                 const World::Event& resume : waiting.mapped()) {
              resume();
            }
          });
    }
  };
}

Activity Replay::send_inputs(Node& node, const TaskInput& input) {
  const Activity round_trip = in_order(
      {send(coordinator_, node.machine, request_bytes(input)), wait(cluster_.round_trip_seconds)});
  std::vector<Activity> steps = {round_trip};
  std::vector<Activity> downloads;
  bool lacks_blobs = false;
  for (const Blob& blob : blobs_of(input)) {
    const BlobOrigin origin = blob.origin != nullptr ? *blob.origin : BlobOrigin{blob.ref};
    if (node.blobs.contains(origin.whole) || node.blobs.contains(blob.ref)) {
      node.blobs.touch(node.blobs.contains(blob.ref) ? blob.ref : origin.whole);
      continue;
    }
    const bool is_direct = has_s3() && coordinator::is_read_from_store(blob);
    const bool is_inline = blob.ref == input.weights.ref && blob.ref.bytes <= kInlineBytesMax &&
                           !(is_direct && input.has_shard());
    lacks_blobs |= !is_inline;
    if (is_inline || !is_direct) {
      steps.push_back(once(node,
                           blob.ref,
                           in_order({send(coordinator_, node.machine, blob.ref.bytes),
                                     wait(is_inline ? 0 : cluster_.round_trip_seconds)})));
      continue;
    }
    if (blob.bytes != nullptr && stored_.insert(blob.ref).second) {
      steps.push_back(request(coordinator_, true, blob.ref, 0, blob.ref.bytes));
    }
    downloads.push_back(once(
        node, blob.ref, request(node.machine, false, origin.whole, origin.offset, blob.ref.bytes)));
  }
  if (lacks_blobs) {
    steps.insert(steps.end(), {round_trip, overlapped(std::move(downloads)), round_trip});
  }
  return in_order(std::move(steps));
}

Activity Replay::collect_result(Node& node, TaskResult& result) {
  std::uint64_t relayed = result.output.ref.bytes;
  std::vector<Activity> uploads;
  for (const bool is_direct = has_s3() && !are_inline(result.payloads);
       Payload& payload : result.payloads) {
    Blob& blob = payload.blob;
    if (is_direct) {
      blob = job_.lend(blob);
      uploads.push_back(in_order({request(node.machine, true, blob.ref, 0, blob.ref.bytes),
                                  wait(cluster_.store_request_seconds)}));
    } else {
      relayed += blob.ref.bytes;
    }
  }
  const Activity verify = std::bind_front(
      &Resource::use, &cores_, static_cast<double>(relayed) * cluster_.receive_seconds_per_byte);
  return in_order({send(node.machine, coordinator_, relayed),
                   verify,
                   wait(result.payloads.empty() ? 0 : cluster_.round_trip_seconds),
                   overlapped(std::move(uploads))});
}

Blob Replay::load(const BlobRef& ref) {
  if (has_s3() && on_coordinator_.insert(ref).second) {
    requests_.push_back(request(coordinator_, false, ref, 0, ref.bytes));
  }
  return job_.load(ref);
}

void Replay::store(const Blob& blob) {
  job_.store(blob.bytes != nullptr ? blob : job_.load(blob.ref));
  if (blob.bytes == nullptr) {  // A node has uploaded it.
    return;
  }
  on_coordinator_.insert(blob.ref);
  if (stored_.insert(blob.ref).second) {
    requests_.push_back(write(blob.ref));
  }
}

Activity Replay::write(const BlobRef& blob) {
  return has_s3() && blob.bytes > kDatabaseBytesMax
             ? request(coordinator_, true, blob, 0, blob.bytes)
             : std::bind_front(&Resource::use,
                               &disk_,
                               cluster_.commit_seconds + static_cast<double>(blob.bytes) *
                                                             cluster_.store_seconds_per_byte);
}

void Replay::compute(const std::function<void()>& work, const World::Event& done) {
  const double seconds = cpu_seconds(work);
  requests_.emplace_back(std::bind_front(&Resource::use, &cores_, seconds));
  in_order(std::exchange(requests_, {}))(done);
}

void Replay::perform(const coordinator::StartAttempt& start) {
  const TaskId id = start.request.id;
  TaskInput input = start.request.input;
  if (start.task->prepare) {
    start.task->prepare(input, std::bind_front(&MeasuredJob::load, &job_));
  }
  if (input.has_shard()) {
    result_.preparation_seconds =
        shards_.empty() ? to_seconds(world_.now() - submitted_at_) : result_.preparation_seconds;
    shards_.insert(input.shard);
  }
  attempts_[id] = {start, job_.measure(id.key(), input, has_s3()), world_.now()};
  send_inputs(nodes_[start.node], input)([this, id] { run_task(id); });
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
  Node& node = nodes_[attempt.start.node];
  const TaskInput& input = attempt.start.request.input;
  for (const Blob& attachment : input.attachments) {
    if (attachment.origin != nullptr) {
      node.blobs.erase(attachment.ref);
    }
  }
  AttemptOutcome outcome = {.result = attempt.task.run.result};
  for (const Payload& payload : outcome.result.payloads) {
    if (has_s3() || input.operation == Operation::kStage) {
      node.blobs.touch(payload.blob.ref);
    }
  }
  const double seconds = cpu_seconds([&] {
    outcome.message = job::check_result(*attempt.start.task, TaskState::kDone, outcome.result);
  });
  simulation::require(outcome.message.empty(), "valid_result", outcome.message);
  const Activity collect = collect_result(node, outcome.result);
  in_order({std::bind_front(&Resource::use, &cores_, seconds), collect})(
      [this, id, outcome] { end_attempt(id, outcome); });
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

void Replay::perform(const coordinator::Compute& action) {
  const auto next = std::make_shared<job::Continuation>();
  compute([&] { *next = action.computation.run(load_, {}); },
          [this, next, id = action.run] {
            handle([&](TimePoint now) { return scheduler_.computed(id, *next, now); });
          });
}

void Replay::perform(const coordinator::Save& save) {
  if (const auto* const change = std::get_if<coordinator::JobCommitted>(&save.record)) {
    for (const auto& [key, output] : change->commit.outputs) {
      store(output);
    }
    for (const auto& [key, entry] : change->commit.entries) {
      for (const Blob& blob : entry.value_or(job::Entry{}).blobs) {
        if (blob.bytes != nullptr &&
            (blob.ref.digest == Digest() || stored_.insert(blob.ref).second)) {
          requests_.push_back(write(blob.ref));
        }
      }
    }
  }
  unsaved_.emplace_back(save.ticket, overlapped(std::exchange(requests_, {})));
  if (!is_saving_) {
    save_batch();
  }
}

void Replay::save_batch() {
  is_saving_ = !unsaved_.empty();
  if (!is_saving_) {
    return;
  }
  const std::uint64_t ticket = unsaved_.back().first;
  std::vector<Activity> writes;
  for (auto& [number, blobs] : std::exchange(unsaved_, {})) {
    writes.push_back(std::move(blobs));
  }
  in_order({overlapped(std::move(writes)), write({})})([this, ticket] {
    handle([&](TimePoint now) { return scheduler_.saved(ticket, now); });
    save_batch();
  });
}

void Replay::perform(const coordinator::Finalize& finalize) {
  const coordinator::Job& job = *scheduler_.find(finalize.job);
  const auto last = std::make_shared<job::Commit>();
  const auto assemble = [&] {
    const job::AssembledModel model =
        job::assemble_model({"", job.definition, job.durable, job.rounds}, load_);
    const SharedBytes file = formats::encode_model_file(model.file);
    result_.model = file;
    *last = job::model_commit(job.durable.summary, model, {{sha256(*file), file->size()}, file});
  };
  compute(assemble, [this, finalize, last] {
    handle([&](TimePoint now) { return scheduler_.finalized(finalize.job, now, *last); });
  });
}

void Replay::perform(const coordinator::JobEnded& ended) {
  const coordinator::Job& job = *scheduler_.find(ended.job);
  simulation::require(job.state == JobState::kSucceeded, "job_succeeds", job.end.message);
  result_.parameters_sha256 = job.durable.summary.parameters.value().hex();
  result_.seconds = to_seconds(world_.now() - submitted_at_);
  result_.coordinator_seconds = cores_.busy_seconds();
  result_.bytes = network_.total_bytes();
  result_.coordinator_bytes = network_.bytes_of(coordinator_);
  result_.shard_copies =
      static_cast<double>(shard_transfers_) / static_cast<double>(shards_.size());
}

}  // namespace gradmill::bench
