// What the store has in memory of the jobs on disk.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/blob.h"
#include "base/digest.h"
#include "coordinator/store/json/stored_texts.h"
#include "coordinator/store/members_file.h"

namespace gradmill::coordinator {

/// A stored job.
struct StoreEntry {
  std::shared_ptr<const Definition> definition;
  StoredProgress progress;
};

/// The state of the folder as of the last commit. A value.
struct StoreIndex {
  /// Adds a job, or takes it out, if there is one of this name.
  void add(const StoreEntry& entry);
  void remove(const std::string& job);
  /// Counts the shard among `left_shards`, unless a job has it.
  void leave(const BlobRef& shard);
  /// Forgets, and leaves, what was written ahead and is not `awaited` any more.
  void keep_ahead(const std::set<Digest>& awaited);
  /// Takes out of `left_over` what is no longer there: its name may be somebody else's next.
  void forget_gone();
  /// Whether jobs or models have left files, which go some at a time.
  [[nodiscard]] bool has_files_left() const {
    return !left_models.empty() || !left_shards.empty() || !left_folders.empty() ||
           !left_fits.empty();
  }
  /// The names of the folders of all jobs.
  [[nodiscard]] std::set<std::string> folders() const;

  std::string coordinator;  ///< Whose the folder is.
  std::map<std::string, StoreEntry> jobs;
  std::uint64_t next_number = 1;  ///< Of the next job, or version of a model.
  std::uint64_t commits = 0;      ///< So far, over all processes.
  StoredMembers members;
  /// Numbers of versions, by model and version.
  std::map<std::pair<std::string, std::uint32_t>, std::uint64_t> models;
  /// Paths of folders of jobs and of files in models/ that a failed commit of this process wrote,
  /// or that it failed to remove. Any other job or model that is not stored may be all that
  /// somebody has of it, and is neither removed nor written over.
  std::set<std::string> left_over;
  /// Rounds of which there are weights, by the job's number.
  std::map<std::uint64_t, std::set<std::uint32_t>> generations;
  /// Shards that are known to be there whole, for jobs to come. One that has its bytes here is to
  /// be removed if no job comes; the others were there before.
  std::map<Digest, std::optional<std::uint64_t>> ahead;
  /// Jobs whose first commit failed and may have left files: by name, and the number they had.
  std::map<std::string, std::map<std::uint64_t, Definition>> attempts;
  /// How often jobs name a shard.
  std::unordered_map<Digest, std::uint64_t> uses;
  /// Bytes of the shards that jobs had, or were to have, and that none has now; their files may
  /// still be there.
  std::map<Digest, std::uint64_t> left_shards;
  /// Paths of the hidden folders of removed jobs that were too large to go at once.
  std::vector<std::string> left_folders;
  /// Numbers of removed versions of models whose files may still be there.
  std::set<std::uint64_t> left_models;
  /// Ensembles that may have files of fits which they no longer need.
  std::set<std::string> left_fits;
};

}  // namespace gradmill::coordinator
