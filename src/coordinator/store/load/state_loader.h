// Finds out what a state folder holds, whatever has happened to it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coordinator/ports/job_store.h"
#include "coordinator/store/files/file_batch.h"
#include "coordinator/store/job_files.h"
#include "coordinator/store/load/loaded_state.h"
#include "coordinator/store/load/model_loader.h"
#include "coordinator/store/load/predicted_loader.h"
#include "coordinator/store/members_file.h"
#include "coordinator/store/sqlite/database.h"
#include "coordinator/store/store_entry.h"

namespace gradmill::coordinator {

/// Loads one folder once. The rows decide what is so, and files that go further are what a crash
/// left. Where the rows are damaged, or so old that files of several commits go further, the files
/// decide, and the rows are made anew.
class StateLoader {
 public:
  StateLoader(const StatePaths& paths, FileSystem& files)
      : paths_(paths),
        files_(files),
        models_(paths, files, owner_),
        predicted_(content_, loaded_.state.notes) {}
  /// Throws Error(kInvalidInput), std::system_error or DatabaseUnavailable; then nothing is lost.
  /// `keep_jobs` is what this start names, or 0.
  [[nodiscard]] LoadedState load(std::uint32_t keep_jobs);

 private:
  /// A folder and what its two small files say.
  struct Folder {
    FoundJob found;
    std::optional<FromFile<Definition>> definition;
    std::optional<FromFile<StoredProgress>> state;
    bool is_copy = false;  // Of another's: its definition, which is left out here, tells.
  };

  void read_identity();
  void read_folders();
  [[nodiscard]] bool is_of_another(const Folder& folder) const;
  /// Where several folders have the number of a job, takes the one that its row means.
  void match_folders();
  /// Saves files of others from SQLite.
  void move_companions_aside();
  void read_database();
  /// Finds rows of removed jobs. Throws Damage.
  void find_rows_left_behind();
  /// Whether some file was written two commits after the last row or later.
  [[nodiscard]] bool is_behind() const;

  /// Takes over the members that the rows name, or the file if it goes further.
  void recover_members();
  void recover(const Definition& definition, StoredProgress progress);
  /// The newest sound generation that is not after the progress; else the next after it.
  [[nodiscard]] std::optional<FromFile<Generation>> choose_generation(
      const Folder& folder, const Definition& definition, const StoredProgress& progress);
  /// Gives the weights the bytes that other jobs have of them, or those among the shards if they
  /// have none. False if these are damaged.
  [[nodiscard]] bool share(Blob& weights);
  /// From among the shards; else from a version that has it, and the shard is mended.
  [[nodiscard]] std::optional<Blob> read_model_of_jobs(const BlobRef& ref);
  void mend_files(const Folder& folder, const StoreEntry& entry);
  [[nodiscard]] std::vector<RoundReport> reports_of(const StoreEntry& entry);
  void leave_out(const Definition& definition, const std::string& why);
  [[nodiscard]] static std::string in_rounds(std::uint32_t round);
  [[nodiscard]] static std::string words_for_damaged_weights(const JobSpecification& job);

  // state_rebuild.cc
  void rebuild(const std::string& why);
  void move_database_aside();
  /// How far the job in the folder is, by its files alone.
  [[nodiscard]] std::optional<StoredProgress> progress_in(const Folder& folder);
  // state_recovery.cc
  /// Marks the jobs whose versions this start has left out; a rebuild cannot tell these from
  /// deleted ones, and marks both. The mark is stored, and stays until the result is fetched or the
  /// version is back.
  void find_last_copies();
  /// The stored number never falls, since this start may yet be refused.
  void remember_keep_jobs(std::uint32_t named);
  void write();
  void write_rows();
  // state_cleanup.cc
  void tidy();
  void tidy_job(const Folder& folder, const StoreEntry& entry);
  /// Whether the folder, which no row knows, may be all that somebody has of a job: it is whole,
  /// and neither what an interrupted commit left, nor of a job that was being removed.
  [[nodiscard]] bool may_be_wanted(const Folder& folder) const;
  /// Finds shards that no job has any more, and whose removal the last end has cut short.
  void find_left_shards();
  void tell_of_left_alone(const std::vector<std::string>& names);
  void note(const std::string& text) { loaded_.state.notes.push_back(text); }

  const StatePaths& paths_;
  FileSystem& files_;
  LoadedState loaded_;
  ModelLoader models_;
  std::string owner_;                               // Whose the folder was before this start.
  std::map<std::uint64_t, Folder> folders_;         // By number of the job.
  std::vector<Folder> twins_;                       // Others of the same numbers.
  std::optional<FromFile<StoredMembers>> members_;  // The file.
  std::map<BlobRef, Blob> weights_;                 // Of share().
  DatabaseContent content_;
  PredictedLoader predicted_;
  bool rebuilt_ = false;
  bool make_tables_ = false;
  bool replace_members_ = false;  // Their rows.
  std::uint64_t epoch_before_ = 0;
  std::uint64_t last_start_ = 0;                    // Its commit.
  bool is_copy_ = false;                            // Of another folder, which may be in use, too.
  std::uint64_t commit_ = 0;                        // Of what is mended.
  std::unique_ptr<FileBatch> batch_;                // Files that are mended.
  std::vector<std::uint64_t> left_out_;             // Numbers.
  std::map<std::uint64_t, std::uint32_t> trimmed_;  // Last round by number.
  std::set<std::string> marks_changed_;             // Ids of jobs; see find_last_copies().
};

}  // namespace gradmill::coordinator
