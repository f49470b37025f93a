#include "coordinator/service/memory_store.h"

#include <algorithm>
#include <thread>
#include <utility>
#include <variant>

#include "base/error.h"

namespace gradmill::coordinator {
namespace {

bool has_weights(const Record& record) {
  return std::holds_alternative<JobAdded>(record) || std::holds_alternative<RoundFinished>(record);
}

/// What was set aside, and is counted as long as it is there.
class Aside final : public StoredBytes {
 public:
  Aside(std::string_view bytes,
        std::shared_ptr<std::atomic<std::uint64_t>> sum,
        const std::atomic<bool>& is_lost)
      : bytes_(bytes), sum_(std::move(sum)), is_lost_(is_lost) {
    *sum_ += bytes_.size();
  }
  Aside(const Aside&) = delete;
  Aside& operator=(const Aside&) = delete;
  ~Aside() override { *sum_ -= bytes_.size(); }
  void read(std::uint64_t offset, std::span<char> to) const override {
    if (is_lost_) {
      throw Error(ErrorCode::kFailed, "the disk has changed it");
    }
    bytes_.copy(to.data(), to.size(), offset);
  }

 private:
  const std::string bytes_;
  const std::shared_ptr<std::atomic<std::uint64_t>> sum_;
  const std::atomic<bool>& is_lost_;
};

}  // namespace

std::shared_ptr<const StoredBytes> MemoryStore::set_aside(std::string_view bytes) {
  if (full) {
    throw Error(ErrorCode::kFailed, "the store has no room");
  }
  ever_aside_ += bytes.size();
  return std::make_shared<Aside>(bytes, aside_, loses_aside);
}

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
  const bool is_removal =
      !records.empty() && std::all_of(records.begin(), records.end(), [](const Record& record) {
        return std::holds_alternative<JobRemoved>(record);
      });
  if (full && (!is_removal || without_reserve)) {
    throw Error(ErrorCode::kFailed, "the state directory: No space left on device");
  }
  if (held) {
    has_held = true;
    has_held.notify_all();
  }
  held.wait(true);
  std::this_thread::sleep_for(slowness.load());
  std::unique_lock lock(mutex_);
  for (const Record& record : records) {
    if (has_weights(record) && job_of(record) == crowded_) {
      throw Error(ErrorCode::kFailed, "the state directory: No space left on device");
    }
  }
  for (const Record& record : records) {
    if (ends_at_moves && std::holds_alternative<StateChanged>(record)) {
      throw Error(ErrorCode::kFailed, "the state directory: gone");
    }
    const bool is_news =
        std::holds_alternative<JobStarted>(record) || std::holds_alternative<StateChanged>(record);
    if (!is_news || find(job_of(record)) != nullptr) {  // A new job may have been withdrawn.
      std::visit([this](const auto& one) { keep(one); }, record);
    }
  }
  lock.unlock();
  if (committed) {
    committed();
  }
}

void MemoryStore::set_crowded(const std::string& job) {
  const std::lock_guard lock(mutex_);
  crowded_ = job;
}

void MemoryStore::set_large(const std::string& job) {
  const std::lock_guard lock(mutex_);
  large_ = job;
}

void MemoryStore::set_middling(const std::string& job) {
  const std::lock_guard lock(mutex_);
  middling_ = job;
}

bool MemoryStore::has_large_files(const Record& record) const {
  const std::lock_guard lock(mutex_);
  return has_weights(record) && (job_of(record) == large_ || job_of(record) == middling_);
}

void MemoryStore::write_ahead(std::span<const Record> records) {
  const bool is_large = std::any_of(
      records.begin(), records.end(), [&](const Record& one) { return has_large_files(one); });
  if (is_large && job_of(records.front()) != middling_) {
    held_ahead.wait(true);
    if (full_ahead) {
      throw Error(ErrorCode::kFailed, "the state directory: No space left on device");
    }
  }
  if (written_ahead) {
    written_ahead(records);
  }
}

StoredJob* MemoryStore::find(const std::string& job) {
  const auto found = std::find_if(
      jobs_.begin(), jobs_.end(), [&](const StoredJob& one) { return one.job == job; });
  return found == jobs_.end() ? nullptr : &*found;
}

void MemoryStore::keep(const JobAdded& record) {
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
  job.rounds.push_back(record.report);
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

void MemoryStore::keep(const JobRemoved& record) {
  std::erase_if(jobs_, [&](const StoredJob& one) { return one.job == record.job; });
  events_.erase(record.job);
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

void MemoryStore::keep(const ModelAdded& record) { models_.push_back(record); }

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

void MemoryStore::check_room(std::span<const BlobRef> blobs, std::uint64_t more) {
  const std::lock_guard lock(mutex_);
  for (const BlobRef& ref : blobs) {
    more += blobs_.contains(ref.digest) ? 0 : ref.bytes;
  }
  if (full || more > room) {
    throw Error(ErrorCode::kFailed, "the state directory: No space left on device");
  }
}

std::optional<Blob> MemoryStore::blob(const BlobRef& ref) {
  if (!has_read_blob_.exchange(true)) {
    first_blob_read.set_value(ref);
  }
  held_blobs.wait(true);
  const std::lock_guard lock(mutex_);
  const auto found = blobs_.find(ref.digest);
  return found == blobs_.end() ? std::nullopt : std::optional(found->second);
}

std::optional<Blob> MemoryStore::weights(const std::string& job) {
  const std::lock_guard lock(mutex_);
  const StoredJob* const stored = find(job);
  if (stored == nullptr) {
    return std::nullopt;
  }
  Blob read = stored->checkpoint.result();
  if (read.bytes != nullptr) {  // A copy, as from a disk.
    read.bytes = std::make_shared<const std::string>(*read.bytes);
  }
  return read;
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

std::optional<Blob> MemoryStore::model(const ModelVersion& version) {
  const std::lock_guard lock(mutex_);
  for (const ModelAdded& one : models_) {
    if (one.version == version) {
      return one.file;
    }
  }
  return std::nullopt;
}

std::vector<RoundReport> MemoryStore::rounds(const std::string& job,
                                             std::uint32_t after,
                                             std::uint32_t limit) {
  const std::lock_guard lock(mutex_);
  const std::vector<RoundReport>& all = find(job)->rounds;
  const std::size_t begin = std::min<std::size_t>(after, all.size());
  const std::size_t end = std::min<std::size_t>(begin + limit, all.size());
  return {all.begin() + static_cast<std::ptrdiff_t>(begin),
          all.begin() + static_cast<std::ptrdiff_t>(end)};
}

std::vector<RoundReport> MemoryStore::round_figures(const std::string& job,
                                                    std::uint32_t after,
                                                    std::uint32_t limit) {
  std::vector<RoundReport> reports = rounds(job, after, limit);
  for (RoundReport& report : reports) {
    report.tasks.clear();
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

Garbage MemoryStore::collect() {
  Garbage garbage;
  if (leftovers > 0) {
    garbage.files.push_back("leftover-" + std::to_string(leftovers--));
  }
  return garbage;
}

Garbage MemoryStore::list_garbage(std::span<const std::string> jobs) {
  Garbage garbage;
  for (const std::string& job : jobs) {
    garbage.files.push_back("jobs/" + job);
  }
  return garbage;
}

}  // namespace gradmill::coordinator
