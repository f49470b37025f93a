// An in-memory job store with fault injection. It can outlive a coordinator, to test restarts.
#pragma once

#include <atomic>
#include <chrono>
#include <deque>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "coordinator/ports/job_store.h"

namespace gradmill::coordinator {

/// Thread-safe.
class MemoryStore final : public JobStore {
 public:
  /// While set, writes fail as on a full disk, except for the removal of jobs.
  std::atomic<bool> full = false;
  /// While set, a commit that adds a node or a model throws OutOfDiskSpace.
  std::atomic<bool> at_reserve = false;
  /// While set, writes, blob() and bytes() fail as during an outage.
  std::atomic<bool> unavailable = false;
  /// While set, commit() takes effect and then fails.
  std::atomic<bool> loses_acknowledgements = false;
  /// While set, a commit that changes a job's state fails.
  std::atomic<bool> ends_at_moves = false;
  /// While set, commit() does not return.
  std::atomic<bool> held = false;
  std::atomic<bool> has_held = false;
  /// While set, collect_garbage() does not return.
  std::atomic<bool> held_collection = false;
  std::atomic<bool> has_begun_collection = false;
  /// While set, bytes() does not return.
  std::atomic<bool> held_size = false;
  std::atomic<bool> has_begun_size = false;
  /// While set, blob() does not return.
  std::atomic<bool> held_blobs = false;
  std::atomic<int> blob_reads = 0;
  /// The number of unreferenced blobs. Each removed job leaves one.
  std::atomic<int> leftovers = 0;
  /// How long each commit takes.
  std::atomic<std::chrono::milliseconds> slowness = std::chrono::milliseconds(0);
  /// While set, missing_blobs() does not return.
  std::atomic<bool> held_lookups = false;
  std::atomic<int> lookups = 0;
  /// Unblocks a held commit.
  void release() {
    held = false;
    held.notify_all();
  }
  void release_blobs() {
    held_blobs = false;
    held_blobs.notify_all();
  }
  /// Called at the end of each commit, before it returns.
  std::function<void()> committed;
  /// Deletes every input blob.
  void lose_blobs();
  /// Deletes one input blob.
  void lose_blob(const Digest& digest);

  [[nodiscard]] StoredState load() override;
  void commit(std::span<const Record> records) override;
  void check_space() override {}
  [[nodiscard]] StoreHealth health() override { return {}; }
  [[nodiscard]] BlobPin put_blobs(std::span<const Blob> blobs) override;
  [[nodiscard]] BlobPin pin_blobs(std::span<const BlobRef> /*refs*/) override { return nullptr; }
  [[nodiscard]] std::vector<Digest> missing_blobs(std::span<const BlobRef> refs) override;
  [[nodiscard]] std::optional<Blob> read_blob(const BlobRef& ref, BlobCache* cache) override;
  [[nodiscard]] std::optional<SavedWork> saved_work(const std::string& job) override;
  [[nodiscard]] std::optional<FileRef> output_file(const std::string& /*job*/) override {
    return {};
  }
  [[nodiscard]] std::vector<RoundReport> rounds(const std::string& job,
                                                std::uint32_t after,
                                                std::uint32_t limit,
                                                bool with_tasks) override;
  [[nodiscard]] std::vector<JobEvent> events(const std::string& job,
                                             std::uint64_t after,
                                             std::uint32_t limit) override;
  [[nodiscard]] std::uint64_t before_last_events(const std::string& job,
                                                 std::uint32_t count) override;
  Garbage collect_garbage() override;
  [[nodiscard]] Garbage list_garbage(const Deletions& /*pending*/) override { return {}; }
  void release_job_data() override {}
  [[nodiscard]] std::vector<std::string> jobs_with_deleted_content(
      const Deletions& /*pending*/) override {
    return {};
  }
  [[nodiscard]] SpaceUsage space() override { return {}; }
  [[nodiscard]] std::uint64_t bytes() override;

 private:
  void keep(const JobAdded& record);
  void keep(const JobCommitted& record);
  void keep(const ResultTaken& record);
  void keep(const StateChanged& record);
  void keep(const JobAnnotated& record);
  void keep(const JobReleased& record);
  void keep(const JobRemoved& record);
  void keep(const JobLogged& record);
  void keep(const NodeAdded& record);
  void keep(const NodeRemoved& record);
  void keep(const NodeTakenOut& record);
  void keep(const SchedulingSet& record) { scheduling_ = record.mode; }
  void keep(const CallMade& record) { calls_.push_back(record); }
  void keep(const ModelAdded& record);
  void keep(const ModelAliases& record);
  void keep(const ModelRemoved& record);
  [[nodiscard]] StoredJob* find(const std::string& job);

  std::mutex mutex_;
  std::uint64_t epoch_ = 0;
  std::deque<StoredJob> jobs_;  // Rounds include their tasks.
  std::map<std::string, std::map<std::uint64_t, Blob>> outputs_;
  std::vector<StoredNode> nodes_;
  SchedulingMode scheduling_ = SchedulingMode::kGlobal;
  std::vector<CallMade> calls_;
  std::vector<ModelAdded> models_;
  std::map<std::string, ModelAliases> aliases_;
  std::map<Digest, Blob> blobs_;
  std::map<std::string, std::vector<JobEvent>> events_;
};

}  // namespace gradmill::coordinator
