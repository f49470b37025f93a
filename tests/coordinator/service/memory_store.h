// A job store in memory, for tests: what one coordinator leaves, the next one finds.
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
#include <string_view>
#include <vector>

#include "coordinator/ports/job_store.h"

namespace gradmill::coordinator {

/// Keeps records as the port demands, as long as it lives. Thread-safe.
class MemoryStore final : public JobStore {
 public:
  /// While set, commit() fails as on a full disk, but for the removal of a job.
  std::atomic<bool> full = false;
  /// While set, that one fails as well.
  std::atomic<bool> without_reserve = false;
  /// While set, the process ends, so to speak, before a change of a job's state is durable: what
  /// was to be so before it is.
  std::atomic<bool> ends_at_moves = false;
  /// While set, commit() does not return.
  std::atomic<bool> held = false;
  std::atomic<bool> has_held = false;
  /// While set, identify_garbage() does not return.
  std::atomic<bool> reading = false;
  std::atomic<bool> has_begun_reading = false;
  /// While set, blob() does not return.
  std::atomic<bool> held_blobs = false;
  /// While set, what was set aside cannot be read.
  std::atomic<bool> loses_aside = false;
  /// Files that no job needs; collect() removes one at a time.
  std::atomic<int> leftovers = 0;
  /// How long each commit takes.
  std::atomic<std::chrono::milliseconds> slowness = std::chrono::milliseconds(0);
  /// What check_room() finds.
  std::atomic<std::uint64_t> room = UINT64_MAX;
  /// There is no room for weights of this job; empty: for those of all.
  void set_crowded(const std::string& job);
  /// Weights of this job, from now on, are large files; those of others are not.
  void set_large(const std::string& job);
  /// As set_large(), but nothing holds up the files of this job.
  void set_middling(const std::string& job);
  /// While set, write_ahead() does not return, or finds no room.
  std::atomic<bool> held_ahead = false;
  /// The data of a submission are not written until this is false, and notified.
  std::atomic<bool> held_data = false;
  std::atomic<int> puts_ahead = 0;
  std::atomic<bool> full_ahead = false;
  void release_ahead() {
    held_ahead = false;
    held_ahead.notify_all();
  }
  /// Lets a commit that was held go on.
  void release() {
    held = false;
    held.notify_all();
  }
  void release_blobs() {
    held_blobs = false;
    held_blobs.notify_all();
  }
  /// Called at the end of each commit, before whoever made it knows.
  std::function<void()> committed;
  /// Called at the end of each write_ahead() that succeeds.
  std::function<void(std::span<const Record> records)> written_ahead;
  /// Forgets every shard, as if the files were gone.
  void lose_blobs();
  /// Forgets one of them.
  void lose_blob(const Digest& digest);

  [[nodiscard]] StoredState load() override;
  void commit(std::span<const Record> records) override;
  void check_room(std::span<const BlobRef> blobs, std::uint64_t more) override;
  [[nodiscard]] bool has_large_files(const Record& record) const override;
  void write_ahead(std::span<const Record> records) override;
  [[nodiscard]] bool tidy() override { return false; }
  std::shared_ptr<void> put_ahead(std::span<const Blob> /*blobs*/) override {
    ++puts_ahead;
    puts_ahead.notify_all();
    held_data.wait(true);
    return nullptr;
  }
  /// Fails while `full` is set.
  [[nodiscard]] std::shared_ptr<const StoredBytes> set_aside(std::string_view bytes) override;
  /// How many bytes were set aside so far, and how many somebody still has.
  [[nodiscard]] std::uint64_t ever_aside() const { return ever_aside_; }
  [[nodiscard]] std::uint64_t aside() const { return *aside_; }
  [[nodiscard]] std::optional<Blob> blob(const BlobRef& ref) override;
  [[nodiscard]] std::optional<Blob> weights(const std::string& job) override;
  [[nodiscard]] std::optional<Blob> predictions(const std::string& job,
                                                std::uint64_t first_row) override;
  [[nodiscard]] std::optional<Blob> model(const ModelVersion& version) override;
  [[nodiscard]] bool has_model(const ModelVersion& version) override {
    return model(version).has_value();
  }
  [[nodiscard]] std::vector<RoundReport> rounds(const std::string& job,
                                                std::uint32_t after,
                                                std::uint32_t limit) override;
  [[nodiscard]] std::vector<RoundReport> round_figures(const std::string& job,
                                                       std::uint32_t after,
                                                       std::uint32_t limit) override;
  [[nodiscard]] std::vector<JobEvent> events(const std::string& job,
                                             std::uint64_t after,
                                             std::uint32_t limit) override;
  [[nodiscard]] std::uint64_t before_last_events(const std::string& job,
                                                 std::uint32_t count) override;
  void identify_garbage() override {
    has_begun_reading = true;
    has_begun_reading.notify_all();
    reading.wait(true);
  }
  [[nodiscard]] Garbage collect() override;
  [[nodiscard]] Garbage list_garbage(std::span<const std::string> jobs) override;
  [[nodiscard]] Garbage files_of(std::span<const std::string> jobs) override {
    return list_garbage(jobs);
  }
  [[nodiscard]] std::uint64_t bytes() override { return 1'000'000; }

  std::promise<BlobRef> first_blob_read;

 private:
  std::atomic<bool> has_read_blob_ = false;
  void keep(const JobAdded& record);
  void keep(const JobStarted& record) { find(record.job)->place = 0; }
  void keep(const ResultTaken& record) { find(record.job)->result_taken = true; }
  void keep(const RoundFinished& record);
  void keep(const FitFinished& record) { find(record.job)->fits.push_back(record.fit); }
  void keep(const RowsPredicted& record);
  void keep(const BatchSizeChanged& record);
  void keep(const StateChanged& record);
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

  std::atomic<std::uint64_t> ever_aside_ = 0;
  const std::shared_ptr<std::atomic<std::uint64_t>> aside_ =
      std::make_shared<std::atomic<std::uint64_t>>(0);
  mutable std::mutex mutex_;
  std::string crowded_;
  std::string large_;
  std::optional<std::string> middling_;
  std::uint64_t epoch_ = 0;
  std::deque<StoredJob> jobs_;  // rounds with their tasks, ranges with their bytes
  std::vector<StoredNode> nodes_;
  SchedulingMode scheduling_ = SchedulingMode::kGlobal;
  std::vector<CallMade> calls_;
  std::vector<ModelAdded> models_;
  std::map<std::string, ModelAliases> aliases_;
  std::map<Digest, Blob> blobs_;
  std::map<std::string, std::vector<JobEvent>> events_;
};

}  // namespace gradmill::coordinator
