#include "coordinator/store/state_folder_store.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <functional>
#include <mutex>
#include <system_error>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "coordinator/store/ahead_shards.h"
#include "coordinator/store/commit/cleanup.h"
#include "coordinator/store/commit/commit_plan.h"
#include "coordinator/store/files/file_batch.h"
#include "coordinator/store/files/file_identity.h"
#include "coordinator/store/files/folder_lock.h"
#include "coordinator/store/files/folder_size.h"
#include "coordinator/store/files/own_file.h"
#include "coordinator/store/files/room_reserve.h"
#include "coordinator/store/files/scratch_files.h"
#include "coordinator/store/history_readers.h"
#include "coordinator/store/job_files.h"
#include "coordinator/store/large_files.h"
#include "coordinator/store/load/state_loader.h"
#include "coordinator/store/model_files.h"
#include "coordinator/store/own_folder.h"
#include "coordinator/store/predicted_files.h"
#include "coordinator/store/sqlite/database.h"
#include "coordinator/store/sqlite/sqlite_session.h"
#include "coordinator/store/state_garbage.h"
#include "coordinator/store/store_errors.h"
#include "coordinator/store/stray_jobs.h"

namespace gradmill::coordinator {
namespace {

// Beside its blobs, a job needs room for its first weights, rows and small files.
constexpr std::uint64_t kBesideBlobs = std::uint64_t{256} << 10U;
// Less than this is written with the commit in no time.
constexpr std::uint64_t kWorthwhile = std::uint64_t{1} << 20U;

template <class Kind>
bool has(std::span<const Record> records) {
  return std::any_of(records.begin(), records.end(), [](const Record& record) {
    return std::holds_alternative<Kind>(record);
  });
}

Garbage garbage_of(std::span<const UnneededFile> files) {
  Garbage garbage;
  for (const UnneededFile& file : files) {
    garbage.files.push_back(file.name);
    garbage.bytes += file.bytes;
  }
  return garbage;
}

/// The store. `writing_` is held for a whole commit; `reading_` guards the index,
/// and is held for moments.
class StateFolderStore final : public JobStore {
 public:
  StateFolderStore(const std::string& path,
                   const std::string& holder,
                   FileSystem& files,
                   std::uint32_t keep_jobs)
      : paths_(path),
        files_(files),
        keep_jobs_(keep_jobs),
        lock_(path, holder),
        ahead_(paths_.jobs(), paths_.models(), files),
        scratch_(path),
        size_(path),
        reserve_(paths_.reserve()),
        history_([this] {
          require_in_place();
          return std::make_unique<DatabaseReader>(paths_.database());
        }) {}

  [[nodiscard]] StoredState load() override {
    const std::lock_guard writing(writing_);
    try {
      lock_.hold_also({"jobs", "models", "shards"});
      before_ = find_moved_databases(paths_);
      const std::array reserves{paths_.jobs() + "/reserve", paths_.models() + "/reserve"};
      for (const std::string& path : reserves) {
        if (is_there(path)) {  // The load may need its room.
          reserve_.keep_also(path);
        }
      }
      LoadedState loaded =
          relieved(0, [&] { return StateLoader(paths_, files_).load(keep_jobs_); });
      loaded.database->fold_log();
      for (const std::string& path : reserves) {
        reserve_.keep_also(path);
      }
      reserve_.grow();
      if (is_there(paths_.reserve()) && !is_reserve_file(paths_.reserve())) {
        loaded.state.notes.emplace_back(
            "the file 'reserve' was not created by gradmill and was ignored: no emergency disk "
            "space is reserved until you move it away");
      }
      lock_.hold_also({"jobs", "models", "shards"});  // A first start has only now made them.
      places_ = identify_places();
      const std::lock_guard reading(reading_);
      index_ = std::move(loaded.index);
      database_ = std::move(loaded.database);
      left_behind_ = std::move(loaded.left_behind);
      names_removed_models_ = !loaded.models_removed.empty();
      loaded_ = true;
      return std::move(loaded.state);
    } catch (const std::system_error& error) {
      throw errors_.refusal(error);
    } catch (const DatabaseUnavailable& error) {
      throw errors_.refusal(error.what());
    } catch (const Damage& damage) {
      throw errors_.refusal(damage.what());
    }
  }

  void commit(std::span<const Record> records) override {
    const std::lock_guard writing(writing_);
    GRADMILL_CHECK(loaded_);
    errors_.translated([&] {
      require_in_place();
      release_ahead();
      commit_with_room(records);
    });
  }

  [[nodiscard]] bool tidy() override {
    const std::lock_guard writing(writing_);
    release_ahead();
    const bool has_files = index_.has_files_left();
    if (!has_files && left_behind_.empty() && !names_removed_models_) {
      return false;
    }
    return errors_.translated([&] {
      require_in_place();
      if (has_files) {
        drop_some_models(paths_, files_, index_);
        drop_some_fits(paths_, files_, index_);
        drop_some_of_jobs(files_, index_);
        drop_some_shards(paths_, files_, strays_, index_);
        reserve_.grow();
        return true;
      }
      if (names_removed_models_) {
        change_rows([](Database& database) { database.put_models_removed({}); });
        names_removed_models_ = false;
        return !left_behind_.empty();
      }
      const auto job = left_behind_.begin();
      bool has_more = false;
      try {
        change_rows([&](Database& database) { has_more = database.remove_rest_of(*job); });
      } catch (const Damage&) {
        left_behind_.clear();  // The next start, which mends the rows, is rid of these, too.
        throw;
      }
      if (!has_more) {
        left_behind_.erase(job);
      }
      return !left_behind_.empty();
    });
  }

  void check_room(std::span<const BlobRef> blobs, std::uint64_t more) override {
    std::uint64_t bytes = 0;
    for (const BlobRef& ref : blobs) {
      bytes += identity_of(paths_.shard(ref.digest)) ? 0 : ref.bytes;
    }
    if (const auto disk = find_shortage(
            {{paths_.root(), 0}, {paths_.shards(), bytes}, {paths_.jobs(), more}}, kBesideBlobs)) {
      throw errors_.no_room("it needs " + std::to_string(disk->needed) +
                            " bytes; available: " + std::to_string(disk->available));
    }
  }

  std::shared_ptr<void> put_ahead(std::span<const Blob> blobs) override {
    if (std::shared_ptr<void> left = shards_.leave_to_commit(blobs, kWorthwhile)) {
      return left;
    }
    require_in_place();
    try {
      return shards_.write(blobs);
    } catch (const std::system_error& error) {
      throw errors_.no_room(error.code());
    }
  }

  [[nodiscard]] bool has_large_files(const Record& record) const override {
    return large_bytes(record) >= kWorthwhile;
  }

  void write_ahead(std::span<const Record> records) override {
    errors_.translated([&] {
      require_in_place();
      std::vector<LargeFile> files = large_files_of(records);
      std::erase_if(files, [](const LargeFile& file) { return file.large.bytes() < kWorthwhile; });
      write_ahead(files, records);
    });
  }

  [[nodiscard]] std::shared_ptr<const StoredBytes> set_aside(std::string_view bytes) override {
    return errors_.translated([&] { return scratch_.add(bytes); });
  }

  [[nodiscard]] std::optional<Blob> blob(const BlobRef& ref) override {
    return errors_.translated([&] { return read_shard(paths_, ref); });
  }

  [[nodiscard]] std::optional<Blob> weights(const std::string& job) override {
    const auto entry = find(job);
    if (!entry) {
      return std::nullopt;
    }
    const StoredProgress& progress = entry->progress;
    const BlobRef& ref = progress.best_round > 0 ? progress.best_weights : progress.weights;
    const auto generation = errors_.translated([&] {
      return read_generation(
          paths_.job_folder(*entry->definition), *entry->definition, progress.round);
    });
    if (!generation) {
      return std::nullopt;
    }
    const Blob& found = generation->value.checkpoint.result();
    if (found.bytes->empty()) {
      return blob(ref);
    }
    return found.ref == ref && sha256(*found.bytes) == ref.digest ? std::optional(found)
                                                                  : std::nullopt;
  }

  [[nodiscard]] std::optional<Blob> predictions(const std::string& job,
                                                std::uint64_t first_row) override {
    const auto entry = find(job);
    if (!entry || first_row >= entry->progress.predicted) {
      return std::nullopt;
    }
    const Definition& definition = *entry->definition;
    return errors_.translated([&] {
      return read_predicted(paths_.job_folder(definition), definition.number, first_row);
    });
  }

  [[nodiscard]] std::optional<Blob> model(const ModelVersion& version) override {
    const std::optional<std::uint64_t> number = find(version);
    return number
               ? errors_.translated([&] { return read_model_file(paths_, *number, version.file); })
               : std::nullopt;
  }

  [[nodiscard]] bool has_model(const ModelVersion& version) override {
    const std::optional<std::uint64_t> number = find(version);
    return number && errors_.translated([&] { return has_model_file(paths_, *number); });
  }

  [[nodiscard]] std::vector<RoundReport> rounds(const std::string& job,
                                                std::uint32_t after,
                                                std::uint32_t limit) override {
    return read_rounds(job, after, limit, RoundColumns::kWithTasks);
  }

  [[nodiscard]] std::vector<RoundReport> round_figures(const std::string& job,
                                                       std::uint32_t after,
                                                       std::uint32_t limit) override {
    return read_rounds(job, after, limit, RoundColumns::kFigures);
  }

  [[nodiscard]] std::vector<JobEvent> events(const std::string& job,
                                             std::uint64_t after,
                                             std::uint32_t limit) override {
    const auto entry = find(job);
    if (!entry) {
      return {};
    }
    return errors_.translated(
        [&] { return history_.events(entry->definition->number, after, limit); });
  }

  [[nodiscard]] std::uint64_t before_last_events(const std::string& job,
                                                 std::uint32_t count) override {
    const auto entry = find(job);
    if (!entry) {
      return 0;
    }
    return errors_.translated(
        [&] { return history_.before_last_events(entry->definition->number, count); });
  }

  void identify_garbage() override {
    errors_.translated([&] {
      const Needed needed = needed_between_commits({});
      ListedShards listed = list_shards(paths_, needed);
      std::set<std::string> clean = find_clean_jobs(paths_, needed);
      const std::lock_guard writing(writing_);
      clean_jobs_ = std::move(clean);
      listed_shards_.swap(listed);
      listed_shards_.merge(listed);  // Another collection may have begun later and been quicker.
    });
  }

  [[nodiscard]] Garbage collect() override {
    const std::lock_guard writing(writing_);
    return errors_.translated([&] {
      Needed needed = needed_now({});
      std::ranges::set_intersection(
          clean_jobs_, needed.jobs, std::inserter(needed.clean, needed.clean.end()));
      std::vector<UnneededFile> unneeded =
          take_some_unneeded(paths_, index_, needed, listed_shards_);
      spare_ahead(unneeded);
      forget_ahead(unneeded);  // First: some may be gone though the removal fails.
      remove_unneeded(paths_, files_, unneeded);
      index_.forget_gone();
      reserve_.grow();
      return garbage_of(unneeded);
    });
  }

  [[nodiscard]] Garbage list_garbage(std::span<const std::string> jobs) override {
    return errors_.translated([&] {
      std::vector<UnneededFile> unneeded = find_unneeded(paths_, needed_between_commits(jobs));
      const std::lock_guard writing(writing_);
      spare_committed(paths_, needed_with_shards(jobs), unneeded);
      spare_ahead(unneeded);
      return garbage_of(unneeded);
    });
  }

  [[nodiscard]] Garbage files_of(std::span<const std::string> jobs) override {
    std::vector<std::string> folders;
    for (const std::string& job : jobs) {
      if (const auto entry = find(job)) {
        folders.push_back(paths_.job_folder(*entry->definition));
      }
    }
    return errors_.translated([&] {
      std::erase_if(folders, is_removed_in_parts);
      return garbage_of(find_in_folders(paths_, folders));
    });
  }

  [[nodiscard]] std::uint64_t bytes() override { return size_.bytes(); }

 private:
  /// Of the database and the folders, whose disks may be taken away.
  using Places = std::array<std::optional<FileIdentity>, 4>;
  [[nodiscard]] Places identify_places() const {
    return {identity_of(paths_.database()),
            identity_of(paths_.jobs()),
            identity_of(paths_.models()),
            identity_of(paths_.shards())};
  }

  /// Throws if what people see under the names of the folder is no longer what is open here.
  void require_in_place() const {
    const std::array folders = {paths_.jobs(), paths_.shards(), paths_.models()};
    if (!lock_.is_in_place() || identify_places() != places_ ||
        !errors_.translated([&] { return std::ranges::all_of(folders, is_real_folder); })) {
      throw errors_.failed(" was removed or replaced: restart the coordinator");
    }
  }

  /// Runs `work`; where there is no room for it once more, with all of the reserve but `kept`
  /// bytes.
  template <class Work>
  auto relieved(std::uint64_t kept, Work work) -> decltype(work()) {
    try {
      return work();
    } catch (const std::system_error& error) {
      if (!is_no_room(error.code()) || !reserve_.shrink(kept)) {
        throw;
      }
    }
    try {
      return work();
    } catch (...) {
      reserve_.grow();
      throw;
    }
  }

  /// The files of a job that changes its state may take the room of its older weights.
  void write_ahead(std::span<const LargeFile> files, std::span<const Record> records) {
    try {
      ahead_.write(files);
      return;
    } catch (const std::system_error& error) {
      const std::lock_guard writing(writing_);
      if (!is_no_room(error.code()) || !has<StateChanged>(records) ||
          !drop_spare_generations(paths_, files_, records, index_)) {
        throw;
      }
    }
    ahead_.write(files);
  }

  /// Under `writing_`.
  void note_ahead(std::span<const Blob> blobs, std::span<const BlobRef> fresh) {
    const std::lock_guard reading(reading_);
    for (const Blob& blob : blobs) {
      index_.ahead.try_emplace(blob.ref.digest);
    }
    for (const BlobRef& ref : fresh) {
      index_.ahead[ref.digest] = ref.bytes;
    }
  }

  /// Under `writing_`.
  void release_ahead() {
    if (shards_.has_let_go() && !index_.ahead.empty()) {
      const std::set<Digest> awaited = shards_.awaited();
      const std::lock_guard reading(reading_);
      index_.keep_ahead(awaited);
    }
  }

  void commit_with_room(std::span<const Record> records) {
    ahead_.tidy();
    reserve_.grow();
    if (has<JobRemoved>(records) || has<ModelRemoved>(records)) {
      relieved(0, [&] { commit_locked(records); });
      database_->fold_log();
    } else if (has<StateChanged>(records) || has<ResultTaken>(records)) {
      commit_sparingly(records);
    } else {
      commit_locked(records);
    }
    reserve_.grow();
  }

  /// If there is no room for new weights, those that the last ones are kept beside make it.
  void commit_sparingly(std::span<const Record> records) {
    try {
      relieved(RoomReserve::kForDeletions, [&] { commit_locked(records); });
      return;
    } catch (const std::system_error& error) {
      if (!is_no_room(error.code()) || !drop_spare_generations(paths_, files_, records, index_)) {
        throw;
      }
    }
    relieved(RoomReserve::kForDeletions, [&] { commit_locked(records); });
  }

  void commit_locked(std::span<const Record> records) {
    CommitPlan plan(paths_, index_, ahead_);
    for (const Record& record : records) {
      plan.add(record);
    }
    for (const Definition& job : plan.added()) {
      index_.attempts[job.job].insert_or_assign(job.number, job);
    }
    for (const std::string& path : plan.models().in_the_way()) {
      move_aside(files_, path);
    }
    const std::vector<std::string> written = plan.new_paths();
    index_.left_over.insert(written.begin(), written.end());
    FileBatch batch(files_);
    plan.gather_files(batch);
    batch.apply();
    for (const auto& [number, round] : plan.generations()) {
      index_.generations[number].insert(round);
    }
    change_rows([&](Database& database) {
      plan.write_rows(database);
      if (!plan.models().removed().empty()) {
        std::set<std::uint64_t> removed = index_.left_models;
        removed.insert(plan.models().removed().begin(), plan.models().removed().end());
        database.put_models_removed(removed);
        names_removed_models_ = true;
      }
    });
    for (const std::string& path : written) {
      index_.left_over.erase(path);
    }
    ahead_.forget(batch.rests());
    for (const Definition& definition : plan.removed()) {
      left_behind_.insert(definition.number);
    }
    {
      const std::lock_guard reading(reading_);
      plan.update(index_);
    }
    drop_after(plan, records);
  }

  /// The commit has happened, so that no error of this may be told as its own.
  void drop_after(const CommitPlan& plan, std::span<const Record> records) {
    index_.left_models.insert(plan.models().removed().begin(), plan.models().removed().end());
    index_.left_fits.merge(plan.advanced_ensembles());
    try {
      drop_needless(paths_, files_, plan, index_);
      drop_attempts(paths_, files_, records, index_);
      drop_some_models(paths_, files_, index_);
      drop_some_fits(paths_, files_, index_);
      index_.forget_gone();
    } catch (const std::system_error&) {  // The folder is sound, and client gc finds what is left.
    }
  }

  void change_rows(const std::function<void(Database&)>& change) {
    try {
      files_.transact([&] {
        if (!database_) {
          database_ = std::make_unique<Database>(paths_.database());
        }
        database_->transact([&] { change(*database_); });
      });
    } catch (...) {
      database_.reset();  // What state its statements are in is nobody's business to guess.
      throw;
    }
  }

  [[nodiscard]] std::optional<StoreEntry> find(const std::string& job) {
    const std::lock_guard reading(reading_);
    const auto found = index_.jobs.find(job);
    return found == index_.jobs.end() ? std::nullopt : std::optional(found->second);
  }

  [[nodiscard]] std::vector<RoundReport> read_rounds(const std::string& job,
                                                     std::uint32_t after,
                                                     std::uint32_t limit,
                                                     RoundColumns columns) {
    const auto entry = find(job);
    if (!entry || entry->progress.round <= after) {
      return {};
    }
    const std::uint32_t last = after + std::min(limit, entry->progress.round - after);
    return errors_.translated(
        [&] { return history_.rounds(entry->definition->number, after, last, columns); });
  }

  /// The number of its file.
  [[nodiscard]] std::optional<std::uint64_t> find(const ModelVersion& version) {
    const std::lock_guard reading(reading_);
    const auto found = index_.models.find({version.model, version.version});
    return found == index_.models.end() ? std::nullopt : std::optional(found->second);
  }

  /// The commits that need these write them again.
  void forget_ahead(std::span<const UnneededFile> gone) {
    const std::lock_guard reading(reading_);
    for (const UnneededFile& file : gone) {
      if (const auto digest = digest_in(std::filesystem::path(file.name).filename().string())) {
        index_.ahead.erase(*digest);
      }
    }
  }

  /// Under `writing_`. But for the jobs `without`, and the shards of stored jobs.
  [[nodiscard]] Needed needed_now(std::span<const std::string> without) {
    GRADMILL_CHECK(loaded_);
    require_in_place();
    Needed needed = needed_by(index_, without);
    spare_strays(strays_.find(index_.folders()).value(), needed);
    needed.submitted = shards_.awaited();
    needed.files = find_moved_databases(paths_);
    for (const std::string& old : before_) {
      needed.files.erase(old);
    }
    return needed;
  }

  /// Under `writing_`, for a time that grows with the number of shards.
  [[nodiscard]] Needed needed_with_shards(std::span<const std::string> without) {
    Needed needed = needed_now(without);
    add_shards(index_, without, needed);
    for (const auto& [name, bytes] : listed_shards_) {
      if (bytes) {
        needed.known_shards.emplace(name, *bytes);
      }
    }
    return needed;
  }

  [[nodiscard]] Needed needed_between_commits(std::span<const std::string> without) {
    std::unique_lock reading(reading_);
    const std::set<std::string> stored = index_.folders();
    reading.unlock();
    static_cast<void>(strays_.find(stored));  // Reads them while others commit.
    const std::lock_guard writing(writing_);
    return needed_with_shards(without);
  }

  /// To be called after the search, since a file that was found has been known for longer.
  void spare_ahead(std::vector<UnneededFile>& found) const {
    std::erase_if(found, [this, ahead = ahead_.paths()](const UnneededFile& file) {
      return ahead.contains(paths_.at(file.name));
    });
  }

  const StatePaths paths_;
  FileSystem& files_;
  const std::uint32_t keep_jobs_;  // As this start names it.
  const StoreErrors errors_{paths_, files_};
  FolderLock lock_;
  Places places_;  // Set by load().
  AheadFiles ahead_;
  ScratchFiles scratch_;
  FolderSize size_;
  StrayJobs strays_{paths_};

  std::mutex writing_;
  AheadShards shards_{
      paths_, files_, writing_, std::bind_front(&StateFolderStore::note_ahead, this)};
  RoomReserve reserve_;
  bool loaded_ = false;
  std::unique_ptr<Database> database_;
  std::set<std::uint64_t> left_behind_;  // Removed jobs of which there may be rows, by number.
  bool names_removed_models_ = false;    // The table meta does.
  std::set<std::string> before_;         // Databases that an earlier start moved aside.
  ListedShards listed_shards_;        // By identify_garbage(), until collect() has looked at them.
  std::set<std::string> clean_jobs_;  // As the last identify_garbage() found them.

  std::mutex reading_;
  // Changed under both locks; its generations and what jobs left are `writing_`'s alone.
  StoreIndex index_;

  HistoryReaders history_;
};

}  // namespace

std::unique_ptr<JobStore> open_state_folder(const std::string& path,
                                            const std::string& holder,
                                            FileSystem& files,
                                            std::uint32_t keep_jobs) {
  const StatePaths paths(path);
  try {
    enter_folder(path);
    require_own_folder(paths);
    return std::make_unique<StateFolderStore>(path, holder, files, keep_jobs);
  } catch (const std::system_error& error) {
    throw StoreErrors(paths, files).refusal(error);
  }
}

}  // namespace gradmill::coordinator
