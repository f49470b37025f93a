// Files of a state folder that nothing stored needs.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/digest.h"
#include "coordinator/store/files/file_system.h"
#include "coordinator/store/job_files.h"
#include "coordinator/store/store_entry.h"
#include "coordinator/store/stray_jobs.h"

namespace gradmill::coordinator {

/// A file that may go.
struct UnneededFile {
  std::string name;  ///< Below the state folder.
  std::uint64_t bytes = 0;
};

/// What is to stay.
struct Needed {
  std::set<std::string> jobs;     ///< Names of folders.
  std::set<std::string> removed;  ///< Names of folders of jobs, and files in models/, that go.
  std::set<std::string> foreign;  ///< Names of folders of jobs that may be wanted.
  std::set<std::string> clean;    ///< Those of `jobs` that need not be looked into.
  std::set<Digest> shards;
  std::set<Digest> submitted;  ///< Shards of jobs to come, also while they are being written.
  /// Others that the store is known to have written: their bytes, by names of files.
  std::map<std::string, std::uint64_t> known_shards;
  std::set<std::string> models;  ///< Names of files.
  std::set<std::string> files;   ///< By name; copies of the database that are kept.
};

/// Shards that the store wrote and that were not needed when they were listed, by names of files:
/// their bytes, if it takes more than their beginning to know them.
using ListedShards = std::map<std::string, std::optional<std::uint64_t>>;

/// What the models of `index` need, and its jobs but those in `without`; neither shards, of which
/// there may be very many, nor copies of the database.
[[nodiscard]] Needed needed_by(const StoreIndex& index, std::span<const std::string> without);

/// Adds the shards of the same jobs. Those that the jobs in `without` have, and those that earlier
/// jobs left, become known.
void add_shards(const StoreIndex& index, std::span<const std::string> without, Needed& needed);

/// Adds those of these jobs that `needed` does not know as removed, with their data.
void spare_strays(const StrayJobs::List& strays, Needed& needed);

/// All that is not needed, by name: shards, models, files of jobs, temporary files and databases
/// that were moved aside; but nothing that the store did not write, and no whole job or model that
/// is not in `needed.removed`. Throws std::system_error.
[[nodiscard]] std::vector<UnneededFile> find_unneeded(const StatePaths& paths,
                                                      const Needed& needed);

/// As many of the same as can be removed in a moment, and of a job's folder that is not hidden all
/// or none. Of the shards it looks at `listed` alone, takes out those that it has looked at, and
/// spares those of the jobs in `index` whether `needed` has them or not. Throws std::system_error.
[[nodiscard]] std::vector<UnneededFile> take_some_unneeded(const StatePaths& paths,
                                                           const StoreIndex& index,
                                                           const Needed& needed,
                                                           ListedShards& listed);

/// What the store wrote into these folders of jobs, given by their paths. Throws std::system_error.
[[nodiscard]] std::vector<UnneededFile> find_in_folders(const StatePaths& paths,
                                                        std::span<const std::string> folders);

/// Of what find_unneeded() found while others committed, takes out what was theirs. `needed` is as
/// of now, when nobody commits. Looks at no file of the jobs that are about to go.
void spare_committed(const StatePaths& paths,
                     const Needed& needed,
                     std::vector<UnneededFile>& found);

/// Lists the store's shards that are not needed. One that is not known and does not tell by its
/// first bytes whose it is gets read: it is the store's if it is called by its content. Throws
/// std::system_error.
[[nodiscard]] ListedShards list_shards(const StatePaths& paths, const Needed& needed);

/// Those of `needed.jobs` that have nothing to remove. Throws std::system_error.
[[nodiscard]] std::set<std::string> find_clean_jobs(const StatePaths& paths, const Needed& needed);

/// Removes `unneeded`, which is ordered by name, and the folders of jobs that it leaves empty.
/// Throws std::system_error.
void remove_unneeded(const StatePaths& paths,
                     FileSystem& files,
                     std::span<const UnneededFile> unneeded);

/// Whether the file of this name is a damaged database that was moved aside, or what SQLite had
/// beside it.
[[nodiscard]] bool is_moved_database(const StatePaths& paths, const std::string& name);
/// Those that are there, by name.
[[nodiscard]] std::set<std::string> find_moved_databases(const StatePaths& paths);

}  // namespace gradmill::coordinator
