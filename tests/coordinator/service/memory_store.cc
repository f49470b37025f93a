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
  return std::ranges::any_of(records,
                             [](const Record& one) { return std::holds_alternative<Kind>(one); });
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
      job.validation_error = round.validation_error ? round.validation_error : job.validation_error;
    }
    for (PredictedRange& range : job.predicted) {
      range.predictions.bytes.reset();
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
    std::visit([this](const auto& one) { keep(one); }, record);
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
      jobs_.begin(), jobs_.end(), [&](const StoredJob& one) { return one.job == job; });
  return found == jobs_.end() ? nullptr : &*found;
}

void MemoryStore::keep(const JobAdded& record) {
  if (find(record.job) != nullptr) {
    return;
  }
  StoredJob& job = jobs_.emplace_back();
  job.job = record.job;
  job.specification = record.specification;
  job.shard_rows = record.shard_rows;
  job.submitted_ms = record.submitted_ms;
  job.priority = record.priority;
  job.model = record.model;
  job.place = record.place;
  job.checkpoint.weights = record.weights;
  job.checkpoint.server = std::make_shared<const ml::ServerState>();
  for (const Blob& blob : record.blobs) {
    blobs_[blob.ref.digest] = blob;
  }
}

void MemoryStore::keep(const RoundFinished& record) {
  StoredJob& job = *find(record.job);
  job.checkpoint = record.checkpoint;
  if (job.rounds.empty() || job.rounds.back().round < record.report.round) {
    job.rounds.push_back(record.report);
  }
  job.tallies = record.tallies;
}

void MemoryStore::keep(const RowsPredicted& record) {
  StoredJob& job = *find(record.job);
  const std::uint64_t next =
      job.predicted.empty() ? 0 : job.predicted.back().first_row + job.predicted.back().rows;
  if (record.range.first_row == next) {
    job.predicted.push_back(record.range);
    job.tallies = record.tallies;
  }
}

void MemoryStore::keep(const BatchSizeChanged& record) {
  find(record.job)->batch_rows = record.batch_rows;
}

void MemoryStore::keep(const StateChanged& record) {
  StoredJob& job = *find(record.job);
  job.state = record.state;
  job.end = record.end;
  job.ended_ms = record.ended_ms;
  job.tallies = record.tallies;
  job.statistics = record.statistics;
  job.place = record.place;
}

void MemoryStore::keep(const ResultTaken& record) {
  if (StoredJob* const job = find(record.job)) {
    job->result_taken = true;
  }
}

void MemoryStore::keep(const JobRemoved& record) {
  std::erase_if(jobs_, [&](const StoredJob& one) { return one.job == record.job; });
  events_.erase(record.job);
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
  std::erase_if(nodes_, [&](const StoredNode& one) { return one.address == record.address; });
}

void MemoryStore::keep(const ModelAdded& record) {
  keep(ModelRemoved{record.version.model, record.version.version});
  models_.push_back(record);
}

void MemoryStore::keep(const ModelAliases& record) { aliases_[record.model] = record; }

void MemoryStore::keep(const ModelRemoved& record) {
  std::erase_if(models_, [&](const ModelAdded& one) {
    return one.version.model == record.model &&
           (record.version == 0 || one.version.version == record.version);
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
  for (const StoredJob& job : jobs_) {
    if (const Blob& weights = job.checkpoint.result(); weights.ref == ref && weights.bytes) {
      return make_blob(std::string(*weights.bytes));  // A copy, as from a disk.
    }
  }
  return std::nullopt;
}

std::optional<Blob> MemoryStore::predictions(const std::string& job, std::uint64_t first_row) {
  const std::lock_guard lock(mutex_);
  if (const StoredJob* const stored = find(job)) {
    for (const PredictedRange& range : stored->predicted) {
      if (range.first_row == first_row) {
        return range.predictions;
      }
    }
  }
  return std::nullopt;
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

Garbage MemoryStore::list_garbage(std::span<const std::string> jobs) {
  Garbage garbage;
  for (const std::string& job : jobs) {
    garbage.files.push_back("jobs/" + job);
  }
  return garbage;
}

}  // namespace gradmill::coordinator
