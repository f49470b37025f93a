#include "coordinator/service/memory_store.h"

#include <algorithm>
#include <thread>
#include <utility>
#include <variant>

#include "base/error.h"

namespace gradmill::coordinator {
namespace {

void fail_if_full(bool is_full) {
  if (is_full) {
    throw Error(ErrorCode::kFailed, "the state directory: No space left on device");
  }
}

void fail_if_unavailable(bool is_unavailable) {
  if (is_unavailable) {
    throw Error(ErrorCode::kUnavailable, "the database is unavailable");
  }
}

template <class Kind>
bool has_record(std::span<const Record> records) {
  return std::ranges::any_of(
      records, [](const Record& entry) { return std::holds_alternative<Kind>(entry); });
}

}  // namespace

void MemoryStore::lose_blobs() {
  const std::lock_guard lock(mutex_);
  blobs_.clear();
}

void MemoryStore::lose_blob(const Digest& digest) {
  const std::lock_guard lock(mutex_);
  blobs_.erase(digest);
}

StoredState MemoryStore::load() {
  const std::lock_guard lock(mutex_);
  StoredState state;
  state.coordinator = "in memory";
  state.epoch = ++epoch_;
  state.jobs.assign(jobs_.begin(), jobs_.end());
  for (StoredJob& job : state.jobs) {
    for (RoundReport& round : job.rounds) {
      round.tasks.clear();
    }
    for (auto& [key, entry] : job.durable.entries) {
      for (Blob& part : entry.blobs) {
        part = make_blob(std::string(*part.bytes));
      }
    }
    if (has_ended(job.state)) {
      job.rounds.clear();
    }
  }
  state.nodes = nodes_;
  state.scheduling = scheduling_;
  state.calls = calls_;
  for (const ModelAdded& model : models_) {
    state.models.push_back(model.version);
  }
  for (const auto& [model, aliases] : aliases_) {
    state.aliases.push_back(aliases);
  }
  return state;
}

void MemoryStore::commit(std::span<const Record> records) {
  if (at_reserve && (has_record<NodeAdded>(records) || has_record<ModelAdded>(records))) {
    throw OutOfDiskSpace(Error(ErrorCode::kFailed, "out of disk space"));
  }
  fail_if_unavailable(unavailable || (ends_at_moves && has_record<StateChanged>(records)));
  fail_if_full(full && !has_record<JobRemoved>(records));
  if (held) {
    has_held = true;
    has_held.notify_all();
  }
  held.wait(true);
  std::this_thread::sleep_for(slowness.load());
  std::unique_lock lock(mutex_);
  for (const Record& record : records) {
    std::visit([this](const auto& entry) { keep(entry); }, record);
  }
  lock.unlock();
  if (committed) {
    committed();
  }
  fail_if_unavailable(loses_acknowledgements);
}

BlobPin MemoryStore::put_blobs(std::span<const Blob> blobs) {
  fail_if_unavailable(unavailable);
  fail_if_full(full);
  const std::lock_guard lock(mutex_);
  for (const Blob& stored : blobs) {
    blobs_[stored.ref.digest] = {stored.ref, share_bytes(std::string(*stored.bytes))};
  }
  return nullptr;
}

std::vector<Digest> MemoryStore::missing_blobs(std::span<const BlobRef> refs) {
  fail_if_unavailable(unavailable);
  ++lookups;
  lookups.notify_all();
  held_lookups.wait(true);
  const std::lock_guard lock(mutex_);
  std::vector<Digest> missing;
  for (const BlobRef& ref : refs) {
    if (!blobs_.contains(ref.digest)) {
      missing.push_back(ref.digest);
    }
  }
  return missing;
}

StoredJob* MemoryStore::find(const std::string& job) {
  const auto found = std::find_if(
      jobs_.begin(), jobs_.end(), [&](const StoredJob& entry) { return entry.id == job; });
  return found == jobs_.end() ? nullptr : &*found;
}

void MemoryStore::keep(const JobAdded& record) {
  if (find(record.job) != nullptr) {
    return;
  }
  jobs_.push_back({record.job, record.definition, record.options, record.submitted_ms});
  jobs_.back().digest = record.digest;
  jobs_.back().is_named = record.is_named;
  keep(JobCommitted{record.job, record.initial});
}

void MemoryStore::keep(const JobCommitted& record) {
  StoredJob& job = *find(record.job);
  job.durable.apply(record.commit);
  if (record.commit.successor) {
    job.definition = record.commit.successor->definition;
    outputs_.erase(record.job);
  }
  job.tallies = record.tallies;
  for (const auto& [key, output] : record.commit.outputs) {
    // A copy, because the original may pin space in the coordinator's cache.
    outputs_[record.job][key] = {output.ref, share_bytes(std::string(*output.bytes))};
  }
  if (const auto& report = record.commit.report; report && report->round > job.rounds.size()) {
    job.rounds.push_back(*report);
  }
}

void MemoryStore::keep(const StateChanged& record) {
  StoredJob& job = *find(record.job);
  job.state = record.state;
  job.end = record.end;
  job.ended_ms = record.ended_ms;
  job.tallies = record.tallies;
  job.statistics = record.statistics;
  if (has_ended(job.state) && !job.end.resumable) {
    job.durable.entries.clear();
  }
}

void MemoryStore::keep(const JobAnnotated& record) {
  if (StoredJob* const job = find(record.job)) {
    job->options.run = record.run;
    job->is_named = record.is_named;
  }
}

void MemoryStore::keep(const JobReleased& record) {
  if (StoredJob* const job = find(record.job)) {
    job->end.resumable = false;
    job->durable.entries.clear();
  }
}

void MemoryStore::keep(const ResultTaken& record) {
  if (StoredJob* const job = find(record.job)) {
    job->result_taken = true;
  }
}

void MemoryStore::keep(const JobRemoved& record) {
  std::erase_if(jobs_, [&](const StoredJob& entry) { return entry.id == record.job; });
  events_.erase(record.job);
  outputs_.erase(record.job);
  ++leftovers;
}

void MemoryStore::keep(const JobLogged& record) { events_[record.job].push_back(record.event); }

void MemoryStore::keep(const NodeAdded& record) {
  keep(NodeRemoved{record.address});
  nodes_.push_back(
      {.address = record.address, .source = record.source, .incarnation = record.incarnation});
}

void MemoryStore::keep(const NodeTakenOut& record) {
  keep(NodeRemoved{record.address});
  nodes_.push_back(
      {.address = record.address, .taken_out = true, .incarnation = record.incarnation});
}

void MemoryStore::keep(const NodeRemoved& record) {
  std::erase_if(nodes_, [&](const StoredNode& entry) { return entry.address == record.address; });
}

void MemoryStore::keep(const ModelAdded& record) {
  keep(ModelRemoved{record.version.model, record.version.version});
  models_.push_back(record);
}

void MemoryStore::keep(const ModelAliases& record) { aliases_[record.model] = record; }

void MemoryStore::keep(const ModelRemoved& record) {
  std::erase_if(models_, [&](const ModelAdded& entry) {
    return entry.version.model == record.model &&
           (record.version == 0 || entry.version.version == record.version);
  });
  if (record.version == 0) {
    aliases_.erase(record.model);
  }
}

std::optional<Blob> MemoryStore::read_blob(const BlobRef& ref, BlobCache* /*cache*/) {
  ++blob_reads;
  fail_if_unavailable(unavailable);
  held_blobs.wait(true);
  const std::lock_guard lock(mutex_);
  if (const auto found = blobs_.find(ref.digest);
      found != blobs_.end() && found->second.ref == ref) {
    return found->second;
  }
  for (const ModelAdded& model : models_) {
    if (model.file.ref == ref) {
      return model.file;
    }
  }
  for (const auto& [id, outputs] : outputs_) {
    for (const auto& [key, output] : outputs) {
      if (output.ref == ref) {
        return make_blob(std::string(*output.bytes));  // A copy, as from a disk.
      }
    }
  }
  return std::nullopt;
}

std::optional<SavedWork> MemoryStore::saved_work(const std::string& job) {
  SavedWork work = {.rounds = rounds(job, 0, UINT32_MAX, false)};
  const std::lock_guard lock(mutex_);
  work.entries = find(job)->durable.entries;
  for (auto& [key, entry] : work.entries) {
    for (Blob& part : entry.blobs) {
      part = make_blob(std::string(*part.bytes));
    }
  }
  return work;
}

std::vector<RoundReport> MemoryStore::rounds(const std::string& job,
                                             std::uint32_t after,
                                             std::uint32_t limit,
                                             bool with_tasks) {
  const std::lock_guard lock(mutex_);
  const std::vector<RoundReport>& all = find(job)->rounds;
  const std::size_t begin = std::min<std::size_t>(after, all.size());
  const std::size_t end = std::min<std::size_t>(begin + limit, all.size());
  std::vector<RoundReport> reports(all.begin() + static_cast<std::ptrdiff_t>(begin),
                                   all.begin() + static_cast<std::ptrdiff_t>(end));
  for (RoundReport& report : reports) {
    report.tasks.resize(with_tasks ? report.tasks.size() : 0);
  }
  return reports;
}

std::vector<JobEvent> MemoryStore::events(const std::string& job,
                                          std::uint64_t after,
                                          std::uint32_t limit) {
  const std::lock_guard lock(mutex_);
  std::vector<JobEvent> found;
  for (const JobEvent& event : events_[job]) {
    if (event.sequence > after && found.size() < limit) {
      found.push_back(event);
    }
  }
  return found;
}

std::uint64_t MemoryStore::before_last_events(const std::string& job, std::uint32_t count) {
  const std::vector<JobEvent> all = events(job, 0, UINT32_MAX);
  return all.size() > count ? all[all.size() - count - 1].sequence : 0;
}

Garbage MemoryStore::collect_garbage() {
  has_begun_collection = true;
  has_begun_collection.notify_all();
  held_collection.wait(true);
  fail_if_unavailable(unavailable);
  Garbage garbage;
  garbage.files.resize(static_cast<std::size_t>(leftovers.exchange(0)), "blob");
  return garbage;
}

std::uint64_t MemoryStore::bytes() {
  fail_if_unavailable(unavailable);
  has_begun_size = true;
  has_begun_size.notify_all();
  held_size.wait(true);
  return 1'000'000;
}

}  // namespace gradmill::coordinator
